package course

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// markerSuffix ends the name of a marker, such as 6A.refused.txt. Grading creates that file when it begins, and
// removes it when it has written 6A.csv. Until then, the points there may be outdated, so the gradebook holds them.
const markerSuffix = ".refused.txt"

// IsCSV reports whether the name of file ends in .csv, in any letter case.
func IsCSV(file string) bool { return strings.EqualFold(filepath.Ext(file), ".csv") }

// Marker returns the path of the marker for a CSV file of results.
func Marker(results string) string {
	return strings.TrimSuffix(results, filepath.Ext(results)) + markerSuffix
}

// RemoveMarker removes the marker for a CSV file of results, in any letter case, if there is one.
func RemoveMarker(results string) (err error) {
	dir, name := filepath.Split(Marker(results))
	entries, _ := os.ReadDir(dir + ".") // if this fails, the gradebook cannot read the folder either
	for _, e := range entries {
		if strings.EqualFold(e.Name(), name) {
			err = errors.Join(err, os.Remove(dir+e.Name()))
		}
	}
	return err
}
