// Package journal keeps finished results in a file, so that a long command can resume after an interruption.
package journal

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// Journal holds results of type T, each under a hash of its inputs. Several goroutines may use it.
type Journal[T any] struct {
	file string
	mu   sync.Mutex
	kept content[T]
}

type content[T any] struct {
	Version string
	Results map[string]T
}

// Open reads a journal. It is empty if the file is missing, damaged, or of another version of the code: all
// results can be computed again.
func Open[T any](file, version string) *Journal[T] {
	var kept content[T]
	text, _ := os.ReadFile(file)
	if json.Unmarshal(text, &kept) != nil || kept.Version != version || kept.Results == nil {
		kept = content[T]{Version: version, Results: map[string]T{}}
	}
	return &Journal[T]{file: file, kept: kept}
}

// Do returns the result that is kept for these inputs. If there is none, it calls compute, and keeps the
// result unless there is an error.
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

func (j *Journal[T]) save() error {
	text, err := json.MarshalIndent(j.kept, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(j.file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(j.file, text, 0o600)
}
