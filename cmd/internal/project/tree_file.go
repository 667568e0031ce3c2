package project

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing/fstest"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"

	"github.com/ringmaster/ringmaster/cmd/protogo"
)

// A file is a proto file with the statements that decide its place in the project.
type file struct {
	path string
	// name is the first name that it got in the tree; nameInRoot is its path below its root.
	name, nameInRoot string
	text             []byte
	pkg, goPackage   string
	imports          []importStatement
	// vendored is set if its location marks it as a copy from another project.
	vendored bool
	resolved bool
}

type importStatement struct {
	name string
	at   ast.SourcePos
}

func (f *file) importPath() string {
	importPath, _, _ := strings.Cut(f.goPackage, ";")
	return importPath
}

func (f *file) mayImport(other *file) bool {
	return slices.ContainsFunc(f.imports, func(i importStatement) bool { return len(endingIn([]string{other.path}, i.name)) > 0 })
}

var vendoredPath = regexp.MustCompile(`(?i)(^|/)(third[-_]?party|vendor[^/]*|google/(api|protobuf|rpc|type))/`)

// file reads the file at a location once. The compiler reports its syntax errors later.
func (t *Tree) file(location string) (*file, error) {
	if f := t.read[location]; f != nil {
		return f, nil
	}
	text, err := os.ReadFile(location)
	if err != nil {
		return nil, err
	}
	f := &file{path: location, text: bytes.TrimPrefix(text, []byte("\ufeff"))}
	t.read[location] = f
	root := t.rootOf(location)
	f.nameInRoot = relative(root, location)
	f.vendored = (root == "" && t.enclosing.moduleOf(location) == "") || vendoredPath.MatchString(relative(t.cfg.Dir, location)) ||
		slices.ContainsFunc(t.importOnly, func(dir string) bool { return isBelow(dir, location) })

	tolerant := reporter.NewReporter(func(reporter.ErrorWithPos) error { return nil }, nil)
	tree, _ := parser.Parse(location, bytes.NewReader(f.text), reporter.NewHandler(tolerant))
	if tree == nil {
		return f, nil
	}
	var option ast.Node
	for _, declaration := range tree.Decls {
		switch d := declaration.(type) {
		case *ast.PackageNode:
			f.pkg = string(d.Name.AsIdentifier())
		case *ast.ImportNode:
			f.imports = append(f.imports, importStatement{d.Name.AsString(), tree.NodeInfo(d.Name).Start()})
		case *ast.OptionNode:
			if value, ok := d.Val.(ast.StringValueNode); ok && tree.NodeInfo(d.Name).RawText() == "go_package" {
				f.goPackage = value.AsString()
				option = value
			}
		}
	}
	// buf takes other projects' files from its registry, and their code from their own modules.
	if managed := t.enclosing.goPackage(f); managed != "" && (!f.vendored || f.goPackage == "") {
		f.goPackage = managed
		if option == nil {
			f.text = fmt.Appendf(f.text, "\noption go_package = %q;\n", managed)
		} else {
			old := tree.NodeInfo(option)
			start := old.Start().Offset
			f.text = slices.Concat(f.text[:start], []byte(strconv.Quote(managed)), f.text[start+len(old.RawText()):])
		}
	}
	return f, nil
}

func relative(dir, location string) string {
	name, _ := filepath.Rel(dir, location) // empty without a common root
	return filepath.ToSlash(name)
}

// add gives a file a name. A program that links two files of one name panics at startup.
func (t *Tree) add(name string, f *file) error {
	if other := t.Paths[name]; other != "" && other != f.path {
		return fmt.Errorf("%s and %s both have the name %q in imports; "+
			"rename one of them, or import both by their paths below a common root",
			Shown(other), Shown(f.path), name)
	}
	if f.name == "" {
		f.name = name
	}
	t.Paths[name], t.Files[name] = f.path, &fstest.MapFile{Data: f.text}
	return nil
}

// resolveImports adds the files that a file imports, directly or not.
func (t *Tree) resolveImports(f *file) error {
	if f.resolved {
		return nil
	}
	f.resolved = true
	for _, i := range f.imports {
		if isBuiltIn(i.name) {
			continue
		}
		location, err := t.locate(i.name, f)
		if err != nil {
			return fmt.Errorf("%s:%d:%d: %w", Shown(f.path), i.at.Line, i.at.Col, err)
		}
		imported, err := t.file(location)
		if err == nil {
			err = t.add(i.name, imported)
		}
		if err == nil {
			err = t.resolveImports(imported)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func isBuiltIn(name string) bool {
	_, err := protocompile.WithStandardImports(protocompile.CompositeResolver{}).FindFileByPath(name)
	return err == nil || name == protogo.OptionsFile
}

// locate finds an import in the roots. Failing that, it takes the one file of the module whose
// path ends in the name, so that most projects need no flags.
func (t *Tree) locate(name string, importer *file) (string, error) {
	if !filepath.IsLocal(name) {
		return "", fmt.Errorf("import %q: write the path below a root, without . or ..", name)
	}
	var places []string
	for _, root := range t.roots {
		places = append(places, filepath.Join(root, filepath.FromSlash(name)))
	}
	if rest, ok := strings.CutPrefix(name, t.cfg.Module+"/"); ok {
		places = append(places, filepath.Join(t.cfg.Dir, filepath.FromSlash(rest)))
	}
	for _, location := range places {
		if _, err := os.Stat(location); err == nil {
			return location, nil
		}
	}
	candidates := endingIn(t.found, name)
	if len(candidates) == 0 {
		all, err := walk(t.cfg.Dir, neverImported)
		if err != nil {
			return "", err
		}
		candidates = endingIn(all, name)
	}
	// A file never imports itself, although its path may end in the name.
	candidates = slices.DeleteFunc(candidates, func(location string) bool { return location == importer.path })
	var roots []string
	for i, location := range candidates {
		roots = append(roots, location[:len(location)-len(name)-1])
		candidates[i] = Shown(location)
	}
	root := innermost(roots, importer.path)
	switch {
	case root != "":
	case len(roots) == 1:
		root = roots[0]
	case len(roots) > 1:
		return "", fmt.Errorf("import %q may mean %s; select its directory with --proto-path", name, strings.Join(candidates, " or "))
	default:
		return "", fmt.Errorf("cannot find the import %q. Name its directory with --proto-path, or copy it into third_party/; "+
			"for a dependency in buf.yaml, run 'buf export MODULE -o third_party'", name)
	}
	return filepath.Join(root, filepath.FromSlash(name)), nil
}
