package reload

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestWhichFilesAreSources(t *testing.T) {
	root := filepath.Join(t.TempDir(), "my [shop]")
	s := newSources(root, filepath.Join(root, "data"), filepath.Join(root, "seed.jsonl"))
	for name, want := range map[string]bool{
		"main.go": true, "new/dir/a.go": true, "api/shop.proto": true, "go.mod": true, "buf.yaml": true, "lib.c": true,
		"seed.jsonl": true, "web/dist/index.html": true,
		".main.go.swp": false, ".#main.go": false, "main.go~": false, "main.go.tmp": false, "main_test.go": false, "README.md": false,
		"web/node_modules/x/a.go": false, "data/a.go": false, ".git/a.go": false, "testdata/a.go": false, "web/src/app.tsx": false,
	} {
		before := s.scan()
		write(t, filepath.Join(root, name), "")
		s.setInputs(inputs{embeds: []embedPattern{{glob: filepath.Join(literal(root), "web", "dist")}}}) // which discards cached matches
		if changed := s.scan().changedSince(before); (len(changed) > 0) != want {
			t.Errorf("after writing %s, the changed sources are %v", name, changed)
		}
	}
}

func TestOnlyImportsAndDirectivesNeedAnInspection(t *testing.T) {
	s := newSources(t.TempDir(), "", "")
	for _, step := range []struct {
		name, text string
		want       bool
	}{
		{"a.go", "package a", true},
		{"a.go", "package a\r\nvar x int", false},
		{"a.go", "package a\nimport \"C\"", true},
		{"a.go", "package a\nimport \"C\"\nfunc broken(", false},
		{"a.go", "package a\nimport \"C\"\n//go:embed page.html\nvar page string", true},
		{"go.mod", "module a", true},
	} {
		write(t, filepath.Join(s.root, step.name), step.text)
		if got := s.importsChanged(s.scan()); got != step.want {
			t.Errorf("%s with %q: got %v, want %v", step.name, step.text, got, step.want)
		}
	}
}

// The project has a stub of Ringmaster, which has C code like the real one.
func TestProgramAndCgoAreFound(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GOFLAGS", "-tags=mine")
	t.Setenv("GOWORK", "off")
	t.Setenv("CGO_ENABLED", "1")
	const library = "github.com/ringmaster/ringmaster"
	write(t, "lib/go.mod", "module "+library)
	write(t, "lib/cmd/cmd.go", `package cmd; import "C"`)
	write(t, "go.mod", "module shop\nrequire "+library+" v0.0.0\nreplace "+library+" => ./lib")
	write(t, "tool/main.go", "package main")
	write(t, "db/db.go", `package db; import "C"`)
	write(t, "server/main.go", `package main; import _ "`+library+`/cmd"`)
	b, err := newBuilder(t.Context(), &Config{})
	if err != nil || b.pkg != "shop/server" {
		t.Fatalf("got %+v, %v; want shop/server", b, err)
	}
	if _, err := b.inspect(t.Context()); err != nil || b.needsCgo {
		t.Errorf("without C code of its own: needsCgo is %v, error %v", b.needsCgo, err)
	}
	write(t, "server/db.go", `package main; import _ "shop/db"`)
	if _, err := b.inspect(t.Context()); err != nil || !b.needsCgo {
		t.Errorf("with a C driver: needsCgo is %v, error %v", b.needsCgo, err)
	}
	if flags := b.settings().flags; !strings.HasPrefix(flags["tags"], "mine,") {
		t.Errorf("the flags %v lack the user's tag", flags)
	}

	write(t, "admin/main.go", `package main; import _ "`+library+`/cmd"`)
	if _, err := newBuilder(t.Context(), &Config{}); err == nil || !strings.Contains(err.Error(), "go run shop/admin dev --watch") {
		t.Errorf("with two programs: got %v, want the commands that run them", err)
	}
	if got, err := b.findProgram(t.Context(), "shop/admin"); got != "shop/admin" {
		t.Errorf("with the watcher among the programs: got %q, %v; want shop/admin", got, err)
	}
	t.Chdir("server")
	if got, err := b.findProgram(t.Context(), "shop/admin"); got != "shop/server" {
		t.Errorf("in the directory of another program: got %q, %v; want shop/server", got, err)
	}
}

// The project has no proto file of its own, so the watcher must not run the generator either.
func TestAllInputsOfTheBuildAreWatched(t *testing.T) {
	const library = "github.com/ringmaster/ringmaster"
	root := filepath.Join(t.TempDir(), "shop")
	write(t, filepath.Join(root, "go.mod"), "module shop\ngo 1.21")
	t.Chdir(root)
	t.Setenv("GOWORK", "")
	write(t, "../go.work", "go 1.21\nuse ./shop\nuse ./lib")
	write(t, "../lib/go.mod", "module "+library+"\ngo 1.21")
	write(t, "../lib/cmd/cmd.go", "package cmd\nimport _ \"embed\"\n//go:embed a.proto\nvar text string")
	write(t, "../lib/cmd/a.proto", "")
	write(t, "nested/go.mod", "module nested")
	write(t, "nested/vendor/b.proto", "")
	write(t, "../shared/a.go", "package linked")
	write(t, ".gen/model/a.go", "package model")
	if err := os.Symlink("../shared", "linked"); err != nil {
		t.Skip(err)
	}
	write(t, "main.go", `package main
import ("embed"; _ "shop/.gen/model"; _ "shop/.gen/later"; _ "shop/linked"; _ "`+library+`/cmd")
//go:embed pages/*.html static all:dist .env
var files embed.FS`)
	b, err := newBuilder(t.Context(), &Config{Generate: true})
	if err != nil {
		t.Fatal(err)
	}
	s := newSources(b.root, "", "")
	if _, err := (&watcher{Config: b.Config, builder: b, sources: s}).prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"pages/_layout.html": true, "dist/_next/.a": true, "static/node_modules/a.js": true, "static/a_test.go": true, ".env": true,
		".gen/model/a.go": true, ".gen/later/a.go": true, "../shared/a.go": true,
		"../lib/cmd/a.c": true, "../lib/cmd/a.S": true, "../lib/go.mod": true, "../go.work": true,
		"static/.a.swp": false, "static/_drafts/a": false, ".gen/unused/a.go": false, "../lib/cmd/a_test.go": false,
	} {
		before := s.scan()
		write(t, name, "changed")
		s.setInputs(s.inputs)
		if changed := s.scan().changedSince(before); (len(changed) > 0) != want {
			t.Errorf("after writing %s, the changed sources are %v", name, changed)
		}
	}
}

// A relinked program must behave like the one of 'go build'.
func TestRelink(t *testing.T) {
	testkit.Slow(t)
	if !canRelink(nil) {
		t.Skip("this system always uses 'go build'")
	}
	t.Chdir(t.TempDir())
	t.Setenv("GOWORK", "off")
	write(t, "go.mod", "module shop\ngo 1.21")
	write(t, "page.txt", "page")
	write(t, "prices/prices.go", "package prices; const Tea = 1")
	const main = `//go:debug panicnil=1
package main
import (_ "embed"; "shop/prices")
//go:embed page.txt
var page string
func main() {
	defer func() { println(page, prices.Tea, recover() == nil) }()
	panic(nil)
}`
	write(t, "main.go", main)
	root, _ := os.Getwd()
	b := &builder{Config: &Config{}, root: root, module: "shop", pkg: "shop", work: t.TempDir()}
	b.flags = map[string]string{"gcflags": "all=-dwarf=false"}
	s := newSources(root, "", "")
	s.inputs.files = []string{filepath.Join(root, "page.txt")}
	for _, step := range []struct {
		name, text, want string
		// archives is the number of packages that the watcher has compiled itself.
		archives int
	}{
		{"prices/prices.go", "package prices; const Tea = 2", "page 2 true", 0},
		{"prices/prices.go", "package prices; const Tea = 30", "page 30 true", 2},
		{"prices/prices.go", "package prices; const Tea = x", "undefined: x", 2},
		{"prices/prices.go", "package prices; const Tea = 400", "page 400 true", 2},
		{"page.txt", "new page", "new page 400 true", 0},
		{"prices/more.go", `package prices; func init() { print("more ") }`, "more new page 400 true", 0},
	} {
		write(t, step.name, step.text)
		s.setInputs(s.inputs)
		var out []byte
		executable, err := b.build(t.Context(), s.scan())
		if err == nil {
			out, err = exec.CommandContext(t.Context(), executable).CombinedOutput()
		}
		archives, _ := filepath.Glob(filepath.Join(b.work, "*.a"))
		if got := fmt.Sprint(string(out), err); !strings.Contains(got, step.want) || len(archives) != step.archives {
			t.Fatalf("after %q: got %q and %d archives, want %q and %d", step.text, got, len(archives), step.want, step.archives)
		}
	}
}
