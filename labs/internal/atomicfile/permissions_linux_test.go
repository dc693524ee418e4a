package atomicfile

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A user is an account that needs no entry in /etc/passwd. Its first group is its primary one.
type user struct {
	id     int
	groups []int
}

const (
	campus = 5001 // the primary group of the teacher and the student
	staff  = 5002
	tutors = 5003 // a group that the teacher is not in
)

var (
	teacher   = user{4001, []int{campus, staff}}
	assistant = user{4002, []int{tutors, staff}}
	student   = user{4003, []int{campus}}
)

// do calls f with the user's rights. They apply to the whole process, so these tests cannot run in parallel.
func (u user) do(t *testing.T, f func()) {
	groups, err := syscall.Getgroups()
	require.NoError(t, err)
	group := os.Getegid()
	defer func() {
		require.NoError(t, errors.Join(syscall.Seteuid(0), syscall.Setegid(group), syscall.Setgroups(groups)))
	}()

	require.NoError(t, errors.Join(syscall.Setgroups(u.groups), syscall.Setegid(u.groups[0]), syscall.Seteuid(u.id)))
	f()
}

// readers returns the users who can open file.
func readers(t *testing.T, file string) (users []user) {
	for _, u := range []user{teacher, assistant, student} {
		u.do(t, func() {
			if f, err := os.Open(file); err == nil {
				f.Close()
				users = append(users, u)
			}
		})
	}
	return users
}

// enterSharedFolder changes to a new folder in which every user may create files.
func enterSharedFolder(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as other users")
	}
	t.Chdir(t.TempDir())
	require.NoError(t, os.Chmod(".", 0o777))
}

// create creates a file of the teacher's.
func create(t *testing.T, file string, group int, mode fs.FileMode) {
	require.NoError(t, os.WriteFile(file, []byte("old"), 0o600))
	require.NoError(t, os.Chown(file, teacher.id, group))
	require.NoError(t, os.Chmod(file, mode))
}

// shareWithStaff sets an ACL of the given kind, "access" or "default". It gives all rights to the teacher and the
// assistant, groupRights to the file's group, and none to others.
func shareWithStaff(t *testing.T, file, kind string, groupRights uint16) {
	type entry struct {
		Tag, Rights uint16
		ID          uint32
	}
	const owner, namedUser, group, mask, others = 1, 2, 4, 16, 32
	acl, err := binary.Append([]byte{2, 0, 0, 0}, binary.LittleEndian, []entry{
		{owner, 7, 0},
		{namedUser, 7, uint32(teacher.id)},
		{namedUser, 7, uint32(assistant.id)},
		{group, groupRights, 0},
		{mask, 7, 0},
		{others, 0, 0},
	})
	require.NoError(t, err)

	err = syscall.Setxattr(file, "system.posix_acl_"+kind, acl, 0)
	if errors.Is(err, errors.ErrUnsupported) {
		t.Skip("this file system has no ACLs")
	}
	require.NoError(t, err)
}

func TestNobodyGainsAccess(t *testing.T) {
	both := []user{teacher, assistant}
	for _, c := range []struct {
		name     string
		group    int
		mode     fs.FileMode
		hasACL   bool
		inherits bool // the folder has a default ACL
		writer   user
		want     []user
	}{
		{name: "a shared group", group: staff, mode: 0o660, writer: assistant, want: both},
		{name: "another group", group: tutors, mode: 0o660, writer: teacher, want: []user{teacher}},
		{name: "a public file", group: tutors, mode: 0o664, writer: teacher, want: append(both, student)},
		{name: "an ACL", group: campus, hasACL: true, writer: teacher, want: both},
		{name: "an ACL, a shared group", group: staff, hasACL: true, writer: assistant, want: both},
		{name: "an ACL, another group", group: tutors, hasACL: true, writer: teacher, want: []user{teacher}},
		{name: "both ACLs", group: campus, hasACL: true, inherits: true, writer: teacher, want: both},
		{name: "both ACLs, another group", group: tutors, hasACL: true, inherits: true, writer: teacher, want: both},
		{name: "a default ACL", group: staff, mode: 0o660, inherits: true, writer: teacher, want: both},
		{name: "a default ACL, another group", group: tutors, mode: 0o660, inherits: true, writer: teacher, want: both},
	} {
		t.Run(c.name, func(t *testing.T) {
			enterSharedFolder(t)
			for _, file := range []string{"book.csv", "report.txt"} {
				create(t, file, c.group, c.mode)
				if c.hasACL {
					shareWithStaff(t, file, "access", 0)
				}
			}
			if c.inherits {
				shareWithStaff(t, ".", "default", 5) // setfacl takes these rights from a folder with the mode 755
			}

			c.writer.do(t, func() {
				_, err := KeepCopy("book.csv")
				require.NoError(t, err)
				require.NoError(t, Write("book.csv", []byte("new"), 0o644))
				require.NoError(t, Replace("report.txt", []byte("new"), 0o644))
			})
			for _, file := range []string{"book.csv", "earlier/book.1.csv", "report.txt"} {
				assert.Equal(t, c.want, readers(t, file), file)
			}
		})
	}
}

func TestANewFileKeepsTheACLThatItInherits(t *testing.T) {
	for name, write := range map[string]func(string, []byte, fs.FileMode) error{"Write": Write, "Replace": Replace} {
		t.Run(name, func(t *testing.T) {
			enterSharedFolder(t)
			shareWithStaff(t, ".", "default", 0)
			teacher.do(t, func() { require.NoError(t, write("book.csv", nil, 0o644)) })
			require.Equal(t, []user{teacher, assistant}, readers(t, "book.csv"))
		})
	}
}

func TestANewFolderOfCopiesIsAsPrivateAsItsParent(t *testing.T) {
	for name, want := range map[string][]user{"an ACL": {teacher, assistant}, "another group": {teacher}} {
		t.Run(name, func(t *testing.T) {
			enterSharedFolder(t)
			create(t, "book.csv", campus, 0o644)
			require.NoError(t, os.Chown(".", teacher.id, tutors))
			require.NoError(t, os.Chmod(".", 0o771))
			if name == "an ACL" {
				require.NoError(t, os.Chown(".", teacher.id, campus))
				shareWithStaff(t, ".", "access", 1)
			}

			teacher.do(t, func() {
				_, err := KeepCopy("book.csv")
				require.NoError(t, err)
			})
			require.Equal(t, want, readers(t, CopiesFolder))
		})
	}
}

func TestANewFolderOfCopiesHasTheGroupAndSpecialBitsOfItsParent(t *testing.T) {
	for _, bits := range []fs.FileMode{0, fs.ModeSetgid, fs.ModeSticky} {
		t.Run(bits.String(), func(t *testing.T) {
			enterSharedFolder(t)
			create(t, "book.csv", tutors, 0o660)
			require.NoError(t, os.Chown(".", -1, staff))
			require.NoError(t, os.Chmod(".", bits|0o770))

			_, err := KeepCopy("book.csv")
			require.NoError(t, err)
			info, err := os.Stat(CopiesFolder)
			require.NoError(t, err)
			require.Equal(t, fs.ModeDir|bits|0o770, info.Mode())
			require.Equal(t, staff, groupOf(info))
		})
	}
}

func TestReplaceNeedsNoAccessToTheOldFile(t *testing.T) {
	enterSharedFolder(t)
	create(t, "report.txt", staff, 0o600)
	assistant.do(t, func() { require.NoError(t, Replace("report.txt", []byte("new"), 0o644)) })
	require.Equal(t, []user{assistant}, readers(t, "report.txt"))
}

func TestReplaceDoesNotWriteThroughALink(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("private", []byte("old"), 0o600))
	for _, target := range []string{"private", "missing"} {
		link := "link to " + target
		require.NoError(t, os.Symlink(target, link))
		require.NoError(t, Replace(link, []byte("new"), 0o400))
	}

	for file, want := range map[string]fs.FileMode{"link to private": 0o600, "link to missing": 0o400} {
		info, err := os.Lstat(file)
		require.NoError(t, err)
		require.Equal(t, want, info.Mode(), file)
	}
	content, err := os.ReadFile("private")
	require.NoError(t, err)
	require.Equal(t, "old", string(content))
	require.NoFileExists(t, "missing")
}
