package project

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// checkReplaced compares new code with the module's existing code. It rejects changes that break
// stored data, and files that would be lost or would not compile with the new ones.
func checkReplaced(dir string, tree *Tree, contents map[string][]byte) (notes []string, err error) {
	existing, err := Generated(dir)
	if err != nil {
		return nil, err
	}
	before, after := map[string]*schema.Code{}, map[string]*schema.Code{}
	for name, content := range contents {
		if filepath.Ext(name) == ".go" {
			after[name] = schema.ParseCode(content)
			existing = append(existing, name)
		}
	}
	slices.Sort(existing)
	var clash error
	for _, name := range slices.Compact(existing) {
		text, err := os.ReadFile(name)
		if err != nil {
			continue // it is new, or writing it reports the error
		}
		old := schema.ParseCode(text)
		shown := Shown(name)
		if after[name] != nil {
			if len(text) > 0 && !bytes.Contains(text, []byte("Code generated ")) {
				return nil, exit.Errorf(exit.Usage, "%s was not generated and would be overwritten; rename it", shown)
			}
			before[name] = old
			continue
		}
		// The code of a proto file that was renamed, or got another go_package, is still in its old place.
		switch twin, sibling, moved := relate(name, old, after); {
		case twin != "":
			before[name] = old
			clash = exit.Errorf(exit.Usage, "%s also declares %s. If its proto file was renamed or removed, "+
				"delete it; otherwise rename one of the two, or generate both files", shown, twin)
		case moved:
			before[name] = old
			notes = append(notes, fmt.Sprintf("%s is left over from an earlier go_package of %s; delete it", shown, old.Proto.Path()))
		case sibling && old.Proto != nil && !tree.Has(old.Proto.Path()):
			notes = append(notes, fmt.Sprintf("%s is not updated: its source %s is missing", shown, old.Proto.Path()))
		}
	}
	changes := schema.CompareCode(before, after)
	if len(changes.Files) == 0 {
		return append(notes, changes.Notes...), clash
	}
	if len(changes.Renumbered) > 0 {
		changes.Breaking = slices.Insert(changes.Breaking, 0, "renumber "+strings.Join(changes.Renumbered, ", "))
	}
	for i, name := range changes.Files {
		changes.Files[i] = Shown(name)
	}
	return nil, exit.Errorf(exit.Check,
		"the proto files %s, so stored data would be misread. Undo that or, if no data exists yet, delete %s",
		strings.Join(changes.Breaking, "; "), strings.Join(changes.Files, " and "))
}

// relate compares a file that stays with the new code. twin is a Go name that its package would
// declare twice. sibling is set if its package gets new code, and moved if its source gets its
// first code in another package.
func relate(name string, old *schema.Code, after map[string]*schema.Code) (twin string, sibling, moved bool) {
	for _, other := range slices.Sorted(maps.Keys(after)) {
		now := after[other]
		if filepath.Dir(other) == filepath.Dir(name) {
			sibling = true
			if i := slices.IndexFunc(old.Names, func(n string) bool { return slices.Contains(now.Names, n) }); i >= 0 {
				return old.Names[i], true, false
			}
		} else if old.Proto != nil && now.Proto != nil && old.Proto.Path() == now.Proto.Path() {
			_, err := os.Stat(other)
			moved = moved || err != nil
		}
	}
	return "", sibling, moved
}
