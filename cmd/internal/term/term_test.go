package term

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestTablesAlign(t *testing.T) {
	p := (&Terminal{Color: "always"}).Page()
	p.Table([]string{"NODE", "STATE", "N"}, [][]string{{"n1", p.Paint(Yellow, "failed"), "1"}, {"a-long-name", "", "23"}})
	want := "NODE         STATE   N\nn1           \x1b[33mfailed\x1b[0m  1\na-long-name  -       23\n"
	if got := p.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestColorsAreForTerminals(t *testing.T) {
	for _, test := range []struct {
		color   string
		noColor bool
		want    bool
	}{
		{"auto", false, false}, // a buffer is no terminal
		{"always", true, true},
		{"never", false, false},
	} {
		p := (&Terminal{Out: &bytes.Buffer{}, Color: test.color, NoColor: test.noColor}).Page()
		if got := strings.Contains(p.Paint(Red, "x"), "\x1b"); got != test.want {
			t.Errorf("--color %s: colored %v, want %v", test.color, got, test.want)
		}
	}
}

func TestDurations(t *testing.T) {
	for d, want := range map[time.Duration]string{
		-time.Second: "0s", 3 * time.Second: "3s", 90 * time.Second: "1m", 3 * time.Hour: "3h", 72 * time.Hour: "3d",
	} {
		if got := apitypes.FormatDuration(d); got != want {
			t.Errorf("%v: %s, want %s", d, got, want)
		}
	}
	for n, want := range map[int64]string{0: "0", 999: "999", 1000: "1 000", 1234567: "1 234 567"} {
		if got := Thousands(n); got != want {
			t.Errorf("%d: %q, want %q", n, got, want)
		}
	}
}

// A key of 512 bytes must not widen the other rows of its table.
func TestLongCellWidensOnlyItsRow(t *testing.T) {
	long := strings.Repeat("k", 512)
	p := new(Terminal).Page()
	p.Table([]string{"KEY", "VERSION"}, [][]string{{"alice", "1"}, {long, "2"}})
	if want := "KEY    VERSION\nalice  1\n" + long + "  2\n"; p.String() != want {
		t.Errorf("got\n%swant\n%s", p.String(), want)
	}
}

func TestTextIsNotEscapedForHTML(t *testing.T) {
	reply := json.RawMessage(`{"a":"x<y && z>w"}`)
	for _, form := range []string{"json", "jsonl", "yaml"} {
		out, err := new(Terminal).Render(form, reply, nil, nil)
		if err != nil || !strings.Contains(string(out), `"x<y && z>w"`) {
			t.Errorf("%s: %s, %v", form, out, err)
		}
	}
}
