// Package journal saves finished results in a file, so that a long-running command can resume after
// an interruption.
package journal

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"insideetcd/labs/internal/atomicfile"
)

// Journal stores results of type T, each under a hash of the inputs that it was computed from. It is
// safe for concurrent use.
type Journal[T any] struct {
	file string

	mu   sync.Mutex
	kept content[T]
}

// content is the JSON form of a journal.
type content[T any] struct {
	Version string
	Results map[string]T
}

// Open reads the journal in file. If the file is missing or damaged, or was written by a different
// version of the code, Open returns an empty journal, since all results can be computed again.
func Open[T any](file, version string) *Journal[T] {
	var kept content[T]
	text, _ := os.ReadFile(file)
	if json.Unmarshal(text, &kept) != nil || kept.Version != version || kept.Results == nil {
		kept = content[T]{Version: version, Results: map[string]T{}}
	}
	return &Journal[T]{file: file, kept: kept}
}

// Do returns the saved result for the given inputs, with resumed set to true. If there is no saved
// result, Do calls compute, and saves the new result if compute succeeds.
func (j *Journal[T]) Do(inputs string, compute func() (T, error)) (result T, resumed bool, err error) {
	key := fmt.Sprintf("%x", sha256.Sum256([]byte(inputs)))
	j.mu.Lock()
	result, resumed = j.kept.Results[key]
	j.mu.Unlock()
	if resumed {
		return result, true, nil
	}

	if result, err = compute(); err != nil {
		return result, false, err
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	j.kept.Results[key] = result
	return result, false, j.save()
}

// save writes the whole journal to its file. The caller must hold j.mu.
func (j *Journal[T]) save() error {
	text, err := json.MarshalIndent(j.kept, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(j.file), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(j.file, text, 0o600)
}
