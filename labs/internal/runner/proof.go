package runner

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"

	"insideetcd/labs/internal/overlay"
)

// proofSource is added to a package of tests. Code under test could print the output of a passed test and
// end the process. But then m.Run does not return, and the proof is missing. The code cannot print it either:
// it depends on a secret that only this binary contains. It also depends on the arguments, because the code
// could change them so that no test runs.
//
// After the proof the same process runs the canary, a test that cannot pass. Code that has made every test
// pass has made this one pass, too.
const proofSource = `package %s

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
)

func TestMain(m *testing.M) {
	arguments := slices.Clone(os.Args[1:])
	flag.CommandLine.Parse(arguments)
	status := m.Run()
	if status == 0 {
		fmt.Printf("%%x\n", sha256.Sum256(fmt.Appendf(nil, "%%q%s", arguments)))
		flag.Set("test.run", "^%[3]s$")
		m.Run()
	}
	os.Exit(status)
}

func %[3]s(t *testing.T) { t.Fail() }
`

// proof returns the line that proofSource prints.
func proof(secret string, arguments []string) []byte {
	return fmt.Appendf(nil, "%x\n", sha256.Sum256(fmt.Appendf(nil, "%q%s", arguments, secret)))
}

// oneThread lets goroutines take turns, and only at calls. Otherwise a data race could pair the type of one
// value with the data of another. With that, code without any import can read the secret and write anywhere.
var oneThread = []string{"GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1"}

// addProof adds proofSource to the tests. The name of its file gives the canary a random position among them.
func (b *Binary) addProof(o *overlay.Overlay) error {
	name, err := testPackage(o, b.pkg)
	if err != nil {
		return err
	}
	b.secret = rand.Text()
	b.canary = "Test" + rand.Text()
	file := b.pkg + "/" + strings.ToLower(rand.Text()) + "_test.go"
	o.Put(file, fmt.Appendf(nil, proofSource, name, b.secret, b.canary))
	return nil
}

// testPackage returns the package name in the first test file of a folder.
func testPackage(o *overlay.Overlay, pkg string) (string, error) {
	folder := filepath.Join(o.Root, filepath.FromSlash(pkg))
	entries, err := os.ReadDir(folder)
	if err != nil {
		return "", fmt.Errorf("runner: %w", err)
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), "_test.go") {
			continue
		}
		path := filepath.Join(folder, entry.Name())
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.PackageClauseOnly)
		if err != nil {
			return "", fmt.Errorf("runner: %w", err)
		}
		return file.Name.Name, nil
	}
	return "", fmt.Errorf("runner: ./%s has no tests", pkg)
}
