package course

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"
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

// MarkerTime returns the time at which a marker was last written, or the zero time if there is none.
func MarkerTime(marker string) time.Time {
	info, err := os.Stat(marker)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// RemoveMarker removes the marker for a CSV file of results, in any letter case, if there is one. It leaves a marker
// that was modified after the given time, because that belongs to a later grading, which may have found more work.
func RemoveMarker(results string, written time.Time) (err error) {
	dir, name := filepath.Split(Marker(results))
	entries, _ := os.ReadDir(dir + ".") // if this fails, the gradebook cannot read the folder either
	for _, e := range entries {
		if strings.EqualFold(e.Name(), name) && !MarkerTime(dir+e.Name()).After(written) {
			err = errors.Join(err, os.Remove(dir+e.Name()))
		}
	}
	return err
}
