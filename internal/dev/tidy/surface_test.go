package tidy

import (
	"go/doc"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// packagesPage lists the packages that users need, one in each row that userPackage matches.
const packagesPage = "docs/reference/packages.md"

var userPackage = regexp.MustCompile("(?m)^\\| \\[`([a-z/]+)`\\]")

// Users can tell the packages that they need from the rest: each public package is either on the
// page, or says in its first sentence that it is part of the engine.
func TestPublicPackagesAreListedOrMarked(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(testkit.Root, packagesPage))
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]bool{}
	for _, m := range userPackage.FindAllStringSubmatch(string(page), -1) {
		listed[m[1]] = true
	}
	marked := publicPackages(testkit.SourceFiles(t))
	for _, folder := range slices.Sorted(maps.Keys(marked)) {
		switch {
		case listed[folder] && marked[folder]:
			t.Errorf("%s lists %s, whose comment says that it is part of the engine", packagesPage, folder)
		case !listed[folder] && !marked[folder]:
			t.Errorf("%s is public: start its comment with %q, move it below internal, or list it in %s",
				folder, "Package "+path.Base(folder)+engineMark, packagesPage)
		}
		delete(listed, folder)
	}
	for folder := range listed {
		t.Errorf("%s lists %s, which is not a public package", packagesPage, folder)
	}
}

const engineMark = " is part of the engine: "

// publicPackages maps the folder of each public package to whether its comment has the engineMark.
// Programs, examples and the root, which has only a comment, don't count.
func publicPackages(files []*testkit.File) map[string]bool {
	marked := map[string]bool{}
	for _, f := range files {
		folder := path.Dir(f.Path)
		hidden := slices.ContainsFunc(strings.Split(folder, "/"), func(name string) bool {
			return name == "internal" || name == "testdata" || name == "examples"
		})
		if hidden || folder == "." || f.Syntax == nil || f.Test() || f.Syntax.Name.Name == "main" {
			continue
		}
		first := new(doc.Package).Synopsis(f.Syntax.Doc.Text())
		marked[folder] = marked[folder] || strings.HasPrefix(first, "Package "+f.Syntax.Name.Name+engineMark)
	}
	return marked
}

func TestEngineMarkIsFound(t *testing.T) {
	var files []*testkit.File
	for name, text := range map[string]string{
		"a/doc.go":          "// Package a is part of\n// the engine: it does a.\npackage a",
		"a/other.go":        "package a",
		"b/doc.go":          "// Package b does b. Package b is part of the engine: really.\npackage b",
		"b/internal/c/c.go": "package c",
		"d/main.go":         "package main",
	} {
		f, err := testkit.ParseFile(name, text)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	want := map[string]bool{"a": true, "b": false}
	if got := publicPackages(files); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
