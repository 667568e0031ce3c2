package verify

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
)

// world is the run as the checks of committed entries see it. Its time is that of the current event, in
// nanoseconds since zero. It grows with each event, whatever the machine's clock does.
type world struct {
	report   func(string)
	violated map[string]bool
	// blamed: the next violation is a mistake of a handler, which the log reports only once.
	blamed    bool
	zero, now int64
	// ahead is the most that any node's clock was ahead of the machine's.
	ahead int64
	// clock, if it is not 0, is the time of all nodes.
	clock int64
}

func (w *world) advance(at time.Time) { w.now = max(w.now+1, at.UnixNano()-w.zero) }

func (w *world) Stamped(t int64) { w.ahead = max(w.ahead, t-w.zero-w.now) }

func (w *world) Now() int64 { return w.now }

func (w *world) LatestClock() int64 {
	if w.clock != 0 {
		return w.clock
	}
	const slack = int64(250 * time.Millisecond) // a node reads its clock before it records an event
	return w.zero + w.now + w.ahead + slack
}

func (w *world) Blame(int64, actors.ActorID) { w.blamed = true }

func (w *world) Violate(guarantee, format string, args ...any) {
	if w.blamed || !w.violated[guarantee] {
		w.report(guarantee + ": " + fmt.Sprintf(format, args...))
	}
	w.blamed, w.violated[guarantee] = false, true
}

func (*world) MasterSince(uint64, int64) bool { return false }

func (*world) TableChanged(*committed.Turn) {}

func (*world) Reached(string) {}
