package testkit

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/released"
)

// This file builds programs, from the current source or from that of a release.

// Execute runs a program in dir, and returns its output. The test fails if the program does.
func Execute(t testing.TB, dir, program string, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, args...)
	c.Dir = dir
	text, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, text)
	}
	return strings.TrimSpace(string(text))
}

// Build returns the program of a main package, whose path is relative to the project's directory.
func Build(t testing.TB, pkg string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), path.Base(pkg))
	BuildAt(t, pkg, program)
	return program
}

// BuildAt is Build for a program that must outlast the test.
func BuildAt(t testing.TB, pkg, program string) {
	t.Helper()
	DependOn(t, pkg)
	Execute(t, "", "go", "build", "-o", program, Module+"/"+pkg)
}

// DependOn makes Go repeat the test when the source of a package changes, or that of its imports in this project. Go's cache of test
// results knows the files that the test looks at, but not those that a compiler reads in another process.
func DependOn(t testing.TB, pkg string) {
	t.Helper()
	const files = `{{if and .Module .Module.Main}}{{$dir := .Dir}}{{$dir}}{{range .EmbedFiles}}{{"\n"}}{{$dir}}/{{.}}{{end}}{{end}}`
	for name := range strings.Lines(Execute(t, "", "go", "list", "-deps", "-f", files, Module+"/"+pkg)) {
		// For a directory, the cache records the sizes and times of all its files.
		f, err := os.Open(strings.TrimSpace(name))
		if err != nil {
			t.Fatal(err)
		}
		_ = f.Close() // it was not even read
	}
}

// A Release is the source of a release. Its directory is always the same, because that is part of the key in Go's build cache.
type Release struct {
	checkout, dir string
}

// OpenRelease unpacks a release, such as "0.1.0", from Git's history into the user's cache, unless it is there.
func OpenRelease(t testing.TB, version string) Release {
	t.Helper()
	commit, err := released.Commit(version)
	if err != nil {
		t.Fatal(err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	if err := exec.CommandContext(t.Context(), "git", "cat-file", "-e", commit).Run(); err != nil {
		t.Fatalf("this test needs release %s from Git's history; use a clone, and run 'git fetch --unshallow' if it is shallow: %v",
			version, err)
	}
	r := Release{
		checkout: Execute(t, "", "git", "rev-parse", "--show-toplevel"),
		dir:      filepath.Join(cache, "ringmaster", "releases", commit),
	}
	if _, err := os.Stat(r.dir); err == nil {
		return r
	}
	packed := filepath.Join(t.TempDir(), "source.tar")
	Execute(t, r.checkout, "git", "archive", "-o", packed, commit)
	if err := os.MkdirAll(filepath.Dir(r.dir), 0o700); err != nil {
		t.Fatal(err)
	}
	partial, err := os.MkdirTemp(filepath.Dir(r.dir), "partial-") //nolint:usetesting // a rename must stay in its file system
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(partial) }() // it remains if another test was faster
	Execute(t, partial, "tar", "-xf", packed)
	if err := os.Rename(partial, r.dir); err != nil && !errors.Is(err, fs.ErrExist) {
		t.Fatal(err)
	}
	return r
}

// Dir returns the directory of the source, which other tests share.
func (r Release) Dir() string { return r.dir }

// Build returns the program of a main package. The current folders replace those of the release. All
// paths are relative to the project's directory.
//
// A file NAME.go.released in those folders replaces NAME.go, which may then use what the release lacks.
func (r Release) Build(t testing.TB, pkg string, current ...string) string {
	t.Helper()
	replace := map[string]string{}
	for _, folder := range current {
		for _, name := range filesIn(r.dir, folder) {
			replace[filepath.Join(r.dir, name)] = ""
		}
		for _, name := range filesIn(r.checkout, folder) {
			replace[filepath.Join(r.dir, strings.TrimSuffix(name, ".released"))] = filepath.Join(r.checkout, name)
		}
	}
	out := t.TempDir()
	overlay := filepath.Join(out, "overlay.json")
	text, _ := json.Marshal(map[string]any{"Replace": replace}) // it has only strings
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(out, "older")
	// A release compiles faster without optimizations.
	Execute(t, r.dir, "go", "build", "-overlay", overlay, "-gcflags=./...=-N -l -dwarf=false", "-o", program, "./"+pkg)
	return program
}

// filesIn returns the files in and below a folder of root, relative to root. The folder may be missing.
func filesIn(root, folder string) (names []string) {
	_ = fs.WalkDir(os.DirFS(root), folder, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	})
	return names
}
