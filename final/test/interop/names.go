package interop

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Names maps each exported name of a package to a description of its type. Methods and fields appear
// under names such as "Client.Close".
type Names map[string]string

// Load returns the exported names of each package, keyed by import path. It reads the compiler's export
// data, so the packages do not have to be linked into the test. Import paths that appear in types are
// rewritten according to imports, so that a type in the official client compares equal to its
// counterpart in this project's client. The packages are compiled in the module that contains dir.
func Load(t *testing.T, dir string, imports Imports, packages ...string) map[string]Names {
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", exportData(t, dir, packages))
	all := map[string]Names{}
	for _, path := range packages {
		p, err := compiled.Import(path)
		require.NoError(t, err)
		all[path] = namesOf(p, func(other *types.Package) string {
			return imports.rewritePath(other.Path())
		})
	}
	return all
}

// exportData compiles the packages and their dependencies, and returns a function that opens the export
// data for any of them.
func exportData(t *testing.T, dir string, packages []string) importer.Lookup {
	list := exec.Command("go", "list", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}")
	list.Args = append(list.Args, packages...)
	list.Dir = dir
	list.Stderr = os.Stderr
	out, err := list.Output()
	require.NoError(t, err)

	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	return func(path string) (io.ReadCloser, error) { return os.Open(files[path]) }
}

func namesOf(p *types.Package, qualifier types.Qualifier) Names {
	all := Names{}
	for _, name := range p.Scope().Names() {
		object := p.Scope().Lookup(name)
		if !object.Exported() {
			continue
		}

		kind, _, _ := strings.Cut(object.String(), " ")
		all[name] = kind + " " + types.TypeString(unnamed(object.Type()), qualifier)
		if constant, ok := object.(*types.Const); ok {
			all[name] += " = " + constant.Val().String()
		}
		if _, isType := object.(*types.TypeName); !isType {
			continue
		}

		switch under := object.Type().Underlying().(type) {
		case *types.Struct, *types.Interface:
			// These are described member by member below, so that one client's type may have extra members.
		default:
			all[name] += " " + types.TypeString(unnamed(under), qualifier)
		}
		eachMember(object.Type(), func(member types.Object, tag string) {
			all[name+"."+member.Name()] = types.TypeString(unnamed(member.Type()), qualifier) + tag
		})
	}
	return all
}

// unnamed removes the names of parameters and results from a function type, because they do not affect
// compatibility. It returns other types unchanged.
func unnamed(t types.Type) types.Type {
	f, ok := t.(*types.Signature)
	if !ok {
		return t
	}

	tuple := func(named *types.Tuple) *types.Tuple {
		var vars []*types.Var
		for v := range named.Variables() {
			vars = append(vars, types.NewVar(token.NoPos, nil, "", v.Type()))
		}
		return types.NewTuple(vars...)
	}
	return types.NewSignatureType(nil, nil, nil, tuple(f.Params()), tuple(f.Results()), f.Variadic())
}

// eachMember calls f for each exported method and field of a type, including methods with a pointer
// receiver. It omits the methods and tags of protobuf messages, which depend on the code generator.
func eachMember(of types.Type, f func(member types.Object, tag string)) {
	methods := types.NewMethodSet(of)
	if !types.IsInterface(of) {
		methods = types.NewMethodSet(types.NewPointer(of))
	}
	for method := range methods.Methods() {
		if method.Obj().Exported() && !strings.HasSuffix(method.Obj().Pkg().Path(), "pb") {
			f(method.Obj(), "")
		}
	}

	fields, ok := of.Underlying().(*types.Struct)
	if !ok {
		return
	}
	for i := range fields.NumFields() {
		field := fields.Field(i)
		tag := " " + fields.Tag(i)
		if strings.HasSuffix(field.Pkg().Path(), "pb") {
			tag = ""
		}
		if field.Exported() && !strings.HasPrefix(field.Name(), "XXX_") {
			f(field, tag)
		}
	}
}
