package events

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestSlowListenerLosesEvents queues more events than fit. The number of dropped events is
// reported in their place.
func TestSlowListenerLosesEvents(t *testing.T) {
	var lines []string
	q := NewQueue(func(count int) { lines = append(lines, fmt.Sprint(count, " dropped")) })
	event := func(i int) { q.Add(func() { lines = append(lines, fmt.Sprint(i)) }) }
	for i := range queuedMax + 3 {
		event(i)
	}
	q.next()() // makes room for one event
	event(-1)
	event(-2)
	q.Close()
	q.Run()
	if diff := cmp.Diff([]string{fmt.Sprint(queuedMax - 1), "3 dropped", "-1", "1 dropped"}, lines[queuedMax-1:]); diff != "" {
		t.Errorf("the last events (-want +got):\n%s", diff)
	}
}
