package backups

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
)

func TestTallySpeaksOncePerInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said []string
		tally := NewTally(func(format string, args ...any) { said = append(said, fmt.Sprintf(format, args...)) }, "read", 4)
		tally.Add()
		tally.last = tally.last.Add(-tallyInterval)
		tally.Add()
		tally.Add()
		if want := []string{"read 50% of the partitions"}; !slices.Equal(said, want) {
			t.Errorf("got %q, want %q", said, want)
		}
	})
}
