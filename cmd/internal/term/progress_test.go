package term

import (
	"strings"
	"testing"
	"time"
)

func TestProgressRedrawsOnlyOnTerminals(t *testing.T) {
	for _, c := range []struct {
		name           string
		redraws, quiet bool
		age            time.Duration
		want           string
	}{
		{"terminal", true, false, time.Second, "\r\x1b[K5 rows\r\x1b[K"},
		{"log", false, false, time.Minute, "5 rows\n"},
		{"log, too soon", false, false, -time.Hour, ""},
		{"quiet", true, true, time.Minute, ""},
	} {
		var out strings.Builder
		p := (&Terminal{Err: &out, Quiet: c.quiet}).Progress()
		p.redraws = c.redraws
		p.last = time.Now().Add(-c.age)
		p.Update("5 rows")
		p.Clear()
		p.Clear()
		if out.String() != c.want {
			t.Errorf("%s: printed %q, want %q", c.name, out.String(), c.want)
		}
	}
}
