package cmd

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/examples/counter"
)

// testApp returns an app without environment variables.
func testApp(name string) *app {
	return newApp(cli.Env{
		Program: term.Program{Executable: name}, Behaviors: []*actors.Behavior{counter.Behavior()},
		Getenv: func(string) (string, bool) { return "", false },
	})
}

// typed returns an app after it has read a command line.
func typed(t *testing.T, name string, args ...string) *app {
	t.Helper()
	a := testApp(name)
	c, rest, err := a.tree.Find(args)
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
	shop := typed(t, "bin/shop", "status", "--addr", "n1:1, n2:2", "--certs-dir", "my certs", "--token-file", "token")
	const reach = " --addr n1:1,n2:2 --certs-dir 'my certs' --token-file token"
	for _, test := range []struct{ text, shop string }{
		{"look with 'ringmaster status'", "look with 'bin/shop status" + reach + "'"},
		{"ringmaster node recommission n2", "bin/shop node recommission" + reach + " n2"},
		{"ringmaster probe ready", "bin/shop probe" + reach + " ready"},
		{"ringmaster certs renew --finish-ca", "bin/shop certs renew --addr n1:1,n2:2 --certs-dir 'my certs' --finish-ca"},
		{"start one: ringmaster dev", "start one: bin/shop dev"},
		{"ringmaster recover apply --addr n1:1 --confirm x", "bin/shop recover apply --addr n1:1 --confirm x"},
		{
			"ringmaster members, or ringmaster call counter/a Get",
			"bin/shop members" + reach + ", or bin/shop call" + reach + " counter/a Get",
		},
		{"this version of ringmaster reads /var/lib/ringmaster status", "this version of ringmaster reads /var/lib/ringmaster status"},
		{"nothing to run", "nothing to run"},
	} {
		if got := plain.Pasteable(test.text); got != test.text {
			t.Errorf("%q became %q for the program of that name", test.text, got)
		}
		if got := shop.Pasteable(test.text); got != test.shop {
			t.Errorf("%q became\n%s\nwant\n%s", test.text, got, test.shop)
		}
		if again := shop.Pasteable(test.shop); again != test.shop {
			t.Errorf("%q became %q when it was printed", test.shop, again)
		}
	}
}
