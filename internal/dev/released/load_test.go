package released_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"slices"
	"testing"

	"golang.org/x/tools/go/packages"
)

// A source is one version of a module, with the types of its declarations.
type source struct {
	module string
	// packages has the module's packages and all their dependencies, by import path.
	packages packageSet
}

// A packageSet is a [types.Importer] of packages that are already loaded.
type packageSet map[string]*types.Package

func (s packageSet) Import(path string) (*types.Package, error) {
	if s[path] == nil {
		return nil, fmt.Errorf("the module no longer has or uses the package %s", path)
	}
	return s[path], nil
}

// A loader reads the declarations of modules. With packages.NeedTypes, each release and its dependencies would be
// compiled, or checked with all function bodies. The loader skips the bodies, and checks a shared dependency once.
type loader struct {
	positions *token.FileSet
	// checked is keyed by a package's files and the identities of its imports.
	checked map[string]*types.Package
}

func newLoader() *loader {
	return &loader{positions: token.NewFileSet(), checked: map[string]*types.Package{}}
}

// load reads the module in dir, as it is built for an operating system.
func (l *loader) load(t *testing.T, dir, system string) source {
	t.Helper()
	roots, err := packages.Load(&packages.Config{
		Context: t.Context(),
		Mode:    packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedModule,
		Dir:     dir,
		// Package types can't read files that import "C".
		Env: append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOOS="+system),
	}, "./...")
	if err != nil || len(roots) == 0 {
		t.Fatalf("found %d packages in %s: %v", len(roots), dir, err)
	}
	loaded := packageSet{}
	for p := range packages.Postorder(roots) {
		if len(p.Errors) > 0 {
			t.Fatalf("cannot load %s: %v", dir, p.Errors[0])
		}
		loaded[p.PkgPath] = l.check(t, p, loaded)
	}
	return source{module: roots[0].Module.Path, packages: loaded}
}

// check returns the types of a package whose imports are loaded.
func (l *loader) check(t *testing.T, p *packages.Package, loaded packageSet) *types.Package {
	t.Helper()
	if p.PkgPath == "unsafe" {
		return types.Unsafe
	}
	key := fmt.Sprint(p.PkgPath, p.GoFiles)
	imports := packageSet{}
	for _, path := range slices.Sorted(maps.Keys(p.Imports)) {
		imports[path] = loaded[p.Imports[path].PkgPath] // the paths differ for vendored packages
		key += fmt.Sprintf(" %p", imports[path])
	}
	if pkg := l.checked[key]; pkg != nil {
		return pkg
	}
	var files []*ast.File
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(l.positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	config := types.Config{Importer: imports, IgnoreFuncBodies: true}
	pkg, err := config.Check(p.PkgPath, l.positions, files, nil)
	if err != nil {
		t.Fatal(err)
	}
	l.checked[key] = pkg
	return pkg
}
