package status

import (
	"testing"
	"time"
)

func TestChecksOfReadinessLeaveTimeForTheEngine(t *testing.T) {
	for name, c := range map[string]struct{ work, least, want time.Duration }{
		"fast":          {work: time.Millisecond, want: 50 * time.Millisecond},
		"slow":          {work: 20 * time.Millisecond, want: time.Second},
		"suspended":     {work: time.Minute, want: 2 * time.Second},
		"unanswered":    {want: 2 * time.Second},
		"large cluster": {work: time.Millisecond, least: 4 * time.Second, want: 4 * time.Second},
	} {
		var p checkPacer
		now := time.Unix(1, 0)
		if !p.begin(now, c.least) {
			t.Errorf("%s: the first check must wait", name)
		}
		if c.work > 0 {
			p.end(c.work)
		}
		if p.begin(now.Add(c.want-1), c.least) || !p.begin(now.Add(c.want), c.least) {
			t.Errorf("%s: the second check does not begin after %v", name, c.want)
		}
	}
}
