package term

import (
	"maps"
	"strings"
	"testing"
)

func TestFind(t *testing.T) {
	for _, test := range []struct{ process, args, name string }{
		{"shop", "", "shop"},
		{"bin/shop sim --seed 1", "sim --seed 1", "bin/shop"},
		{"myapp ringmaster", "", "myapp ringmaster"},
		{"myapp ringmaster sim", "sim", "myapp ringmaster"},
		{"myapp -v admin cluster sim -q", "sim -q", "myapp -v admin cluster"},
		{"myapp sim sim", "sim", "myapp sim"}, //nolint:dupword // the prefix ends like the command
		{"myapp cluster sim", "--color=never sim --quiet", "myapp cluster"},
		{"myapp simulate --seeds 1", "sim --seeds 1", DefaultProgram},
		{"shop.test -test.v", "", DefaultProgram},
		{"shop.test -test.v", "status", DefaultProgram},
		{"", "", DefaultProgram},
	} {
		if got := FindProgram(strings.Fields(test.process), strings.Fields(test.args)).Name(); got != test.name {
			t.Errorf("process %q, arguments %q: got %q, want %q", test.process, test.args, got, test.name)
		}
	}
}

// The shell passes quoted values to a program unchanged.
func TestValuesAreQuotedForTheShell(t *testing.T) {
	for value, want := range map[string]string{
		"counter/alice": "counter/alice", "": "''", "two words": "'two words'",
		"it's": `'it'\''s'`, "$HOME;x": "'$HOME;x'", "größe": "'größe'",
	} {
		if got := Quote(value); got != want {
			t.Errorf("%q is written %s, want %s", value, got, want)
		}
	}
}

func TestGoRunWithAnotherCache(t *testing.T) {
	p := FindProgram([]string{"/cache/3b/" + strings.Repeat("3b", 32) + "-d/shop", "dev"}, []string{"dev"})
	if !strings.HasPrefix(p.Name(), "go run .") {
		t.Errorf("got %q, want go run", p.Name())
	}
}

func TestHintsFromAnOutline(t *testing.T) {
	outline := Outline{"new": false, "backup": false, "backup create": true}
	h := Hints{Name: "go run .", Root: outline.Root()}
	h.NoteAddr("localhost:9000")
	const want = "go run . backup create --addr localhost:9000 FILE, or go run . new"
	if got := h.Rewrite("ringmaster backup create FILE, or ringmaster new"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := OutlineOf(h.Root); !maps.Equal(got, outline) {
		t.Errorf("got %v, want %v", got, outline)
	}
}
