package verify

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/lab"
)

// Fields returns an error if the description of a lab, of the track or of a planted bug has an unknown field,
// which is usually a typo. The commands for students ignore such fields (see [lab.Read]).
func Fields(clone fs.FS) error {
	return errors.Join(
		decodeStrictly[lab.Lab](clone, "labs/*/lab.json"),
		decodeStrictly[lab.Lab](clone, "labs/own/track.json"),
		decodeStrictly[[]planted.Bug](clone, "labs/bugs/*.json"),
	)
}

// decodeStrictly checks that each file that matches pattern holds a T, without any unknown fields.
func decodeStrictly[T any](clone fs.FS, pattern string) error {
	names, _ := fs.Glob(clone, pattern) // the patterns are well-formed
	for _, name := range names {
		text, err := fs.ReadFile(clone, name)
		if err != nil {
			return fmt.Errorf("verify: %w", err)
		}

		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(new(T)); err != nil {
			return fmt.Errorf("verify: %s: %w", name, err)
		}
	}
	return nil
}
