package cmd

import (
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/program"
	"github.com/ringmaster/ringmaster/examples/counter"
)

// typed returns an app after it has read a command line.
func typed(t *testing.T, name string, args ...string) *app {
	t.Helper()
	a := &app{program: program.Program{Executable: name}, getenv: func(string) (string, bool) { return "", false }}
	a.behaviors = append(a.behaviors, counter.Behavior())
	c, rest, err := a.root().Find(args)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.ParseFlags(rest); err != nil {
		t.Fatal(err)
	}
	if err := a.prepare(c, nil); err != nil {
		t.Fatal(err)
	}
	return a
}

func TestSuggestedCommandsCanBePasted(t *testing.T) {
	plain := typed(t, "ringmaster", "status")
	shop := typed(t, "bin/shop", "status", "--addr", "n1:1, n2:2", "--certs-dir", "my certs")
	const reach = " --addr n1:1,n2:2 --certs-dir 'my certs'"
	for _, test := range []struct{ text, shop string }{
		{"look with 'ringmaster status'", "look with 'bin/shop status" + reach + "'"},
		{"ringmaster node recommission n2", "bin/shop node recommission" + reach + " n2"},
		{"start one: ringmaster dev", "start one: bin/shop dev"},
		{"ringmaster recover apply --addr n1:1 --confirm x", "bin/shop recover apply --addr n1:1 --confirm x"},
		{"ringmaster members, or ringmaster call counter/a Get", "bin/shop members" + reach + ", or bin/shop call" + reach + " counter/a Get"},
		{"this version of ringmaster reads /var/lib/ringmaster status", "this version of ringmaster reads /var/lib/ringmaster status"},
		{"nothing to run", "nothing to run"},
	} {
		if got := plain.pasteable(test.text); got != test.text {
			t.Errorf("%q became %q for the program of that name", test.text, got)
		}
		if got := shop.pasteable(test.text); got != test.shop {
			t.Errorf("%q became\n%s\nwant\n%s", test.text, got, test.shop)
		}
		if again := shop.pasteable(test.shop); again != test.shop {
			t.Errorf("%q became %q when it was printed", test.shop, again)
		}
	}
}

// The shell passes quoted values to a program unchanged.
func TestValuesAreQuotedForTheShell(t *testing.T) {
	for value, want := range map[string]string{
		"counter/alice": "counter/alice", "": "''", "two words": "'two words'", "it's": `'it'\''s'`, "$HOME;x": "'$HOME;x'", "größe": "'größe'",
	} {
		if got := quoted(value); got != want {
			t.Errorf("%q is written %s, want %s", value, got, want)
		}
	}
}
