package testkit

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"
)

// This file reads the project's own files, for the tests of its code and documentation.

// Module is the project's import path.
const Module = "github.com/ringmaster/ringmaster"

// Root is the project's directory, as seen from a test in a package directly below internal.
//
// Tests name files through Root instead of changing their directory in TestMain. The go command
// would not see that change, and would reuse cached results after a file has changed.
const Root = "../../.."

// A File is one text file of the project.
type File struct {
	// Path is relative to Root and separated by slashes.
	Path string
	Text string
	// Syntax is set for Go files only.
	Syntax *ast.File

	positions *token.FileSet
}

// Generated reports whether f is generated Go code.
func (f *File) Generated() bool { return f.Syntax != nil && ast.IsGenerated(f.Syntax) }

// Test reports whether f is a Go test.
func (f *File) Test() bool { return strings.HasSuffix(f.Path, "_test.go") }

// Line returns the line of a position in f.Syntax.
func (f *File) Line(p token.Pos) int { return f.positions.Position(p).Line }

// ParseFile returns the File with the given path and text.
func ParseFile(name, text string) (*File, error) {
	f := &File{Path: name, Text: text}
	if path.Ext(name) != ".go" {
		return f, nil
	}
	f.positions = token.NewFileSet()
	var err error
	f.Syntax, err = parser.ParseFile(f.positions, name, text, parser.ParseComments|parser.SkipObjectResolution)
	return f, err
}

// SourceFiles returns every text file of the project, in lexical order within each directory. All
// tests of a package share the result and must not change it.
func SourceFiles(t testing.TB) []*File {
	t.Helper()
	files, err := readOnce()
	if err != nil {
		t.Fatal(err)
	}
	return files
}

var readOnce = sync.OnceValues(read)

// notOurs are generated or third-party folders and files.
var notOurs = []string{
	".git", "node_modules", "bin", "data", "dist", "testdata/fuzz", "testdata/rapid",
	"go.sum", "package-lock.json", "LICENSE",
}

func read() ([]*File, error) {
	var files []*File
	root := os.DirFS(Root)
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if slices.ContainsFunc(notOurs, func(n string) bool { return name == n || strings.HasSuffix(name, "/"+n) }) {
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if !d.Type().IsRegular() {
			return nil
		}
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		if bytes.IndexByte(text, 0) >= 0 || !utf8.Valid(text) {
			return nil // a binary file
		}
		f, err := ParseFile(name, string(text))
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		files = append(files, f)
		return nil
	})
	return files, err
}
