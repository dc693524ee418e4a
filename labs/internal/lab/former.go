package lab

import "insideetcd/labs/internal/texts"

// Labs used to have numbers that looked like sections of the book. Those numbers still appear in older
// course notes, workspaces and submissions, so the commands explain what became of them.

// renamed maps the former number of a lab to its present name.
var renamed = map[string]string{
	"1.2": "1A",
	"2.1": "2A", "2.2": "2B", "2.4": "2C", "2.5": "2D",
	"3.1": "3A", "3.2": "3B", "3.3": "3C",
	"4.2": "4A",
	"5.1": "5A", "5.2": "5B",
	"6.2": "6A", "6.3": "6B", "6.4": "6C",
	"7.2": "7A", "7.3": "7B", "7.4": "7C",
	"8.2": "8A", "8.4": "8B",
	"9.1": "9A",
}

// removed maps the number of each lab that no longer exists to two guided tours of the code that cover
// the same subject.
var removed = map[string][2]string{
	"4.3": {"4.2.2", "4.3.1"},
	"6.1": {"6.1.2", "6.1.3"},
	"6.5": {"6.2.1-reads", "6.2.1d"},
	"8.3": {"8.3.1", "8.3.2"},
}

// CheckName returns an error if id is the former number of a lab. The error gives the lab's present name,
// or says what to read instead if the lab was removed. CheckName returns nil for any other id.
func CheckName(id string) error {
	if name, ok := renamed[id]; ok {
		return texts.Errorf(texts.LabRenamed, id, name)
	}
	if walks, ok := removed[id]; ok {
		return texts.Errorf(texts.LabRemoved, id, walks[0], walks[1])
	}
	return nil
}

// CheckLab returns an error if s.Lab is an obsolete lab number, such as "2.1" for what is now lab 2A. Work
// that was started under such a number cannot be graded, because its files are at different paths, and
// because the student's parameter values and questions were derived from the old number.
func (s State) CheckLab() error {
	if name, ok := renamed[s.Lab]; ok {
		return texts.Errorf(texts.WorkOfRenamedLab, s.Lab, name)
	}
	return CheckName(s.Lab)
}
