package scaffold

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// protobuf is the module that the generated code imports.
const protobuf = "google.golang.org/protobuf"

// modFiles returns the project's go.mod and go.sum. With a checkout, they have the same
// versions as the checkout, so nothing needs to be downloaded. Without one, 'go mod tidy'
// completes the go.mod, and there is no go.sum.
func (l Library) modFiles(module string) (mod, sum []byte, err error) {
	if l.Dir == "" {
		text := fmt.Sprintf("module %s\n\ngo %s\n\nrequire %s %s\n", module, l.GoVersion, Ringmaster, l.Version)
		return []byte(text), nil, nil
	}
	text, err := os.ReadFile(filepath.Join(l.Dir, "go.mod"))
	if err != nil {
		return nil, nil, fmt.Errorf("Ringmaster checkout: %w", err)
	}
	m := parseModFile(string(text))
	if m.module != Ringmaster {
		return nil, nil, fmt.Errorf("%s contains the module %s; use a checkout of %s", l.Dir, m.module, Ringmaster)
	}
	sum, err = os.ReadFile(filepath.Join(l.Dir, "go.sum"))
	if err != nil {
		return nil, nil, fmt.Errorf("Ringmaster checkout: %w", err)
	}
	return l.modFile(module, m), sum, nil
}

// modFile derives a go.mod from the checkout's go.mod.
func (l Library) modFile(module string, from modFile) []byte {
	slices.SortStableFunc(from.requires, func(a, b requirement) int { return cmp.Compare(a.Path, b.Path) })
	var direct, indirect strings.Builder
	fmt.Fprintf(&direct, "\t%s %s\n", Ringmaster, l.Version)
	for _, r := range from.requires {
		if r.Path == protobuf {
			fmt.Fprintf(&direct, "\t%s %s\n", r.Path, r.Version)
			continue
		}
		fmt.Fprintf(&indirect, "\t%s %s // indirect\n", r.Path, r.Version)
	}
	return fmt.Appendf(nil, "module %s\n\ngo %s\n\nrequire (\n%s)\n\nrequire (\n%s)\n\nreplace %s => %s\n",
		module, from.goVersion, direct.String(), indirect.String(), Ringmaster, quoted(l.Dir))
}

// quoted quotes a path for go.mod if necessary.
func quoted(dir string) string {
	dir = filepath.ToSlash(dir)
	if strings.ContainsAny(dir, " \t\"'`,()[]") {
		return fmt.Sprintf("%q", dir)
	}
	return dir
}
