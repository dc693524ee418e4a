package runner

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	"insideetcd/labs/overlay"
)

// proofSource is added to a package of tests. Code under test could print the output of a passed test and
// end the process. But then m.Run does not return, and the proof is missing. The code cannot print it either:
// it depends on a secret that only this binary contains. It also depends on the arguments, because the code
// could change them so that no test runs.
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
	}
	os.Exit(status)
}
`

// proof returns the line that proofSource prints.
func proof(secret string, arguments []string) []byte {
	return fmt.Appendf(nil, "%x\n", sha256.Sum256(fmt.Appendf(nil, "%q%s", arguments, secret)))
}

func addProof(o *overlay.Overlay, pkg string) (secret string, err error) {
	name, err := testPackage(o, pkg)
	if err != nil {
		return "", err
	}
	secret = rand.Text()
	o.Put(pkg+"/zz_proof_test.go", fmt.Appendf(nil, proofSource, name, secret))
	return secret, nil
}
