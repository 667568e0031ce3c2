package program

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
		{"myapp sim sim", "sim", "myapp sim"},
		{"myapp cluster sim", "--color=never sim --quiet", "myapp cluster"},
		{"myapp simulate --seeds 1", "sim --seeds 1", Default},
		{"shop.test -test.v", "", Default},
		{"shop.test -test.v", "status", Default},
		{"", "", Default},
	} {
		if got := Find(strings.Fields(test.process), strings.Fields(test.args)).Name(); got != test.name {
			t.Errorf("process %q, arguments %q: got %q, want %q", test.process, test.args, got, test.name)
		}
	}
}
