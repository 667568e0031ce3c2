package status

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/crashfile"
)

func TestCrashAlerts(t *testing.T) {
	now := time.Now()
	suspects := func() []string { return []string{"task Work of job/a"} }
	for _, c := range []struct {
		count       int
		ago         time.Duration
		cause, want string
		degrades    bool
	}{
		{count: 0},
		{count: 1},
		{count: 1, cause: "out of memory", want: "out of memory; suspects: task Work of job/a"},
		{count: 2, want: "exited or was killed"},
		{count: 8, want: "n1 crashed 8 times", degrades: true},
		{count: 8, ago: time.Hour, want: "n1 crashed 8 times"},
		{count: 8, ago: 25 * time.Hour},
	} {
		history := slices.Repeat([]crashfile.Crash{{Restarted: now.Add(-c.ago), Cause: c.cause}}, c.count)
		got := crashAlerts("n1", history, suspects, now)
		if (got == nil) != (c.want == "") || (got != nil && (!strings.Contains(got[0].Message, c.want) || got[0].Degrades != c.degrades)) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
