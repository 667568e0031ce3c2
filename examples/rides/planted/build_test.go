package planted

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const rides = "github.com/ringmaster/ringmaster/examples/rides"

func long(t *testing.T) {
	t.Helper()
	if os.Getenv("LONG") == "" {
		t.Skip("builds many programs: set LONG=1")
	}
}

// An edit replaces a text that occurs once in a file of the example.
type edit struct{ file, old, new string }

// variant is the example with other files, through an overlay of the go command.
type variant struct {
	t       *testing.T
	root    string
	replace map[string]string
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newVariant(t *testing.T, edits ...edit) *variant {
	v := &variant{t: t, root: must(filepath.Abs("..")), replace: map[string]string{}}
	for _, e := range edits {
		text := v.read(e.file)
		if n := strings.Count(text, e.old); n != 1 {
			t.Fatalf("%s has %q %d times; update the edit", e.file, e.old, n)
		}
		v.write(e.file, strings.Replace(text, e.old, e.new, 1))
	}
	return v
}

func (v *variant) read(file string) string {
	path := filepath.Join(v.root, file)
	if other := v.replace[path]; other != "" {
		path = other
	}
	return string(must(os.ReadFile(path)))
}

func (v *variant) write(file, text string) {
	v.replace[filepath.Join(v.root, file)] = writeFile(v.t, v.t.TempDir(), filepath.Base(file), text)
}

func writeFile(t *testing.T, dir, name, text string) string {
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// generate returns the Go code of a proto file.
func generate(t *testing.T, program, name, text string) string {
	dir := t.TempDir()
	writeFile(t, dir, name, text)
	if out, code := run(t, dir, program, "generate"); code != 0 {
		t.Fatal(out)
	}
	return string(must(os.ReadFile(filepath.Join(dir, strings.TrimSuffix(name, ".proto")+".pb.go"))))
}

// build runs 'go build' or 'go test -c' for a package of the example, and returns the program.
func (v *variant) build(pkg string, command ...string) string {
	program, err := v.tryBuild(pkg, command...)
	if err != nil {
		v.t.Fatal(err)
	}
	return program
}

func (v *variant) tryBuild(pkg string, command ...string) (program string, err error) {
	dir := v.t.TempDir()
	overlay := writeFile(v.t, dir, "overlay.json", string(must(json.Marshal(map[string]any{"Replace": v.replace}))))
	program = filepath.Join(dir, "rides")
	if out, code := run(v.t, v.root, "go", append(command, "-overlay", overlay, "-o", program, pkg)...); code != 0 {
		return "", errors.New(out)
	}
	return program, nil
}

// run returns the output and the exit code of a command.
func run(t *testing.T, dir, program string, args ...string) (string, int) {
	c := exec.CommandContext(t.Context(), program, args...)
	c.Dir = dir
	out, err := c.CombinedOutput()
	if exited := new(exec.ExitError); err != nil && !errors.As(err, &exited) {
		t.Fatal(err)
	}
	return string(out), c.ProcessState.ExitCode()
}
