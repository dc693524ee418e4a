// Package course has what a teacher adds to the repository: a secret key and a list of students. The key
// decides each student's variants, hidden seeds and mutants.
package course

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/texts"
)

// Key is the teacher's secret.
type Key []byte

const minKeyBytes = 16

// CreateKey writes a new key. It never replaces a file: assignments cannot be graded without their key.
func CreateKey(file string) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return texts.Errorf(texts.KeyExists, file)
	} else if err != nil {
		return fmt.Errorf("course: %w", err)
	}
	_, err = fmt.Fprintln(f, rand.Text())
	return errors.Join(err, f.Close())
}

// ReadKey reads a key.
func ReadKey(file string) (Key, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("course: the teacher's key: %w", err)
	}
	text = bytes.TrimSpace(text)
	if len(text) < minKeyBytes {
		return nil, texts.Errorf(texts.KeyTooShort, file, minKeyBytes)
	}
	return text, nil
}

// draw returns a number that cannot be computed without the key, not even from the other numbers.
func (k Key) draw(labID, student, purpose string) uint64 {
	mac := hmac.New(sha256.New, k)
	fmt.Fprintf(mac, "insideetcd lab %s\x00%s\x00%s", labID, strings.ToLower(student), purpose)
	return binary.BigEndian.Uint64(mac.Sum(nil))
}

// Secret returns a number for another purpose than grading a lab. It is positive, and small enough to count on from.
func (k Key) Secret(labID, student, purpose string) uint64 {
	return k.draw(labID, student, purpose)>>2 + 1
}

// Seed returns the i-th hidden seed of a student. It is never 0, which means no seed.
func (k Key) Seed(labID, student string, i int) uint64 {
	return k.draw(labID, student, strconv.Itoa(i))>>1 | 1
}

// Values returns the numbers of a student's variant.
func (k Key) Values(l lab.Lab, student string) lab.Values {
	values := lab.Values{}
	for name, r := range l.Variant.Parameters {
		values[name] = r.Min + int(k.draw(l.ID, student, "parameter "+name)%uint64(r.Max-r.Min+1))
	}
	return values
}

// Mutants returns the planted bugs on which a student's own test is graded.
func (k Key) Mutants(l lab.Lab, student string) []string {
	shuffled := slices.SortedFunc(slices.Values(l.Mutants.Bugs), func(a, b string) int {
		return cmp.Compare(k.draw(l.ID, student, "mutant "+a), k.draw(l.ID, student, "mutant "+b))
	})
	return shuffled[:l.Mutants.Drawn]
}
