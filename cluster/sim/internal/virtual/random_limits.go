package virtual

import (
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/replica"
)

// The engine's default limits are so high that two minutes rarely reach them: no log is
// cut, no slave needs a snapshot, no queue is full. Random faults therefore come with
// random limits, each of them low for half of the seeds.

// RandomLimits draws the limits of a run's replicas and coordinators.
func RandomLimits(r *rand.Rand) (replica.Limits, coordinator.Limits) {
	l := replica.Limits{
		ElectionTicks:      maybeSmall(r, 8, 20),
		HeartbeatTicks:     maybeSmall(r, 1, 3),
		RoundsInFlight:     maybeSmall(r, 1, 5),
		EntryBytes:         maybeSmall(r, 100, 4000),
		QueuedRequests:     maybeSmall(r, 3, 40),
		Activations:        maybeSmall(r, 1, 6),
		FlushTicks:         maybeSmall[uint64](r, 1, 60),
		FlushBytes:         maybeSmall(r, 200, 8000),
		LogBytes:           maybeSmall(r, 400, 6000),
		SnapshotChunkBytes: maybeSmall(r, 50, 2000),
		SnapshotWindow:     maybeSmall(r, 1, 4),
		TransferTicks:      maybeSmall[uint64](r, 3, 30),
		GatherMax:          maybeSmall(r, 100*time.Microsecond, 20*time.Millisecond),
		GatherAbove:        maybeSmall(r, 10*time.Microsecond, time.Millisecond),
	}
	l.UnwrittenBytes = l.FlushBytes
	if l.LogBytes > 0 {
		l.LogBytesMax = l.LogBytes * (1 + r.IntN(4))
	}
	c := coordinator.Limits{
		MaxHeld:     maybeSmall(r, 1, 10),
		MaxInFlight: maybeSmall(r, 1, 10),
		MaxNumbered: maybeSmall(r, 1, 10),
		HoldFor:     maybeSmall(r, 50*time.Millisecond, 3*time.Second),
	}
	l.SendsWaiting = maybeSmall(r, 4, 40)
	l.SendWindow = maybeSmall(r, 2, 40)
	l.SendsToOne = maybeSmall(r, 1, 6)
	l.SendFailures = maybeSmall(r, 1, 5)
	l.TellTicks = maybeSmall[uint64](r, 1, 60)
	l.EventsKept = maybeSmall(r, 20, 400)
	drawMore(r, &l, &c)
	return l, c
}

// drawMore draws further limits. They come last, so that the others of a seed stay as they
// are.
func drawMore(r *rand.Rand, l *replica.Limits, c *coordinator.Limits) {
	l.IdleAfter = maybeSmall(r, 200*time.Millisecond, 5*time.Second)
	l.ActivationBytes = maybeSmall(r, 8<<10, 64<<10)
	l.StoredReplyBytes = maybeSmall(r, 64, 256)
	l.Watches = maybeSmall(r, 1, 4)
	l.ScanRows = maybeSmall(r, 4, 60)
	l.ScanBytes = maybeSmall(r, 200, 8000)
	l.AnswerBytes = maybeSmall(r, 100, 2000)
	l.Readers = maybeSmall(r, 1, 3)
	l.SnapshotRate = maybeSmall(r, 50_000, 1<<20)
	l.SnapshotsSent = maybeSmall(r, 1, 4)
	l.SnapshotsReceived = maybeSmall(r, 1, 3)
	l.SnapshotRepeatTicks = maybeSmall[uint64](r, 4, 30)
	l.SnapshotStallTicks = maybeSmall[uint64](r, 40, 100)
	l.SnapshotAwayTicks = maybeSmall[uint64](r, 40, 200)
	l.SnapshotLogBytes = maybeSmall(r, 4000, 100_000)
	l.PanicsBeforeBackoff = maybeSmall(r, 1, 5)
	l.PoisonAfter = maybeSmall(r, 1, 5)
	c.MaxHeldBytes = maybeSmall(r, 200, 8000)
	l.SnapshotBulkPieces = maybeSmall(r, 1, 16)
}

// DrawMemoryLimits adds limits that are far below those of any node. They can make correct programs too slow for the end of
// a run, so only workloads that are written for them get them.
func DrawMemoryLimits(r *rand.Rand, l *replica.Limits) {
	l.SessionBytes = maybeSmall(r, 1, 16<<10)
	l.SendBytes = maybeSmall(r, 1, 16<<10)
	l.WaitingTaskBytes = maybeSmall(r, 1, 1000)
}

// maybeSmall draws from [from, to] in half of the cases; otherwise it returns 0, the
// default.
func maybeSmall[T ~int | ~int64 | ~uint64](r *rand.Rand, from, to T) T {
	drawn := from + T(r.Uint64N(uint64(to-from)+1))
	if r.IntN(2) == 0 {
		return 0
	}
	return drawn
}
