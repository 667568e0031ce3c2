package term

import (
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
