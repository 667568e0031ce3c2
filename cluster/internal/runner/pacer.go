package runner

import "time"

// pacer delays a loaded loop briefly between two passes. Most of the cost of a pass (system calls,
// wake-ups, one round of every active raft group) does not depend on the amount of work in it, so
// under load a few large passes do more than many small ones. Network drivers coalesce interrupts
// for the same reason. A loop with little load is never delayed.
type pacer struct {
	// rate is the recent number of wake-ups per second.
	rate float64
	// began is when the current pass began.
	began time.Time
}

const (
	// paceBusy is the number of wake-ups per second from which the loop counts as loaded. It then
	// uses about a third of a core. Below that, saving CPU time is not worth any latency.
	paceBusy = 20_000
	// paceFree wake-ups of each pass don't count: one frame or finished write wakes an inbox and a replica. A chain of
	// lone messages makes many such passes, and a delay would collect nothing, because the next message waits for this one.
	paceFree = 2
	// paceInterval is the shortest time between the starts of two passes of a loaded loop, and so
	// the most that pacing delays a message. It is short compared to a commit, and collects at
	// least eight wake-ups at paceBusy.
	paceInterval = 400 * time.Microsecond
	// paceMemory is the time over which the rate is averaged. It spans 50 paced passes, so a single
	// burst does not start the pacing, and a lone caller is not delayed for long after a load ends.
	paceMemory = 20 * time.Millisecond
)

// between is called after each pass, on the loop's goroutine.
func (p *pacer) between(wakeups int) {
	now := time.Now()
	took := now.Sub(p.began)
	if p.rate > paceBusy && took < paceInterval {
		time.Sleep(paceInterval - took)
		now = time.Now()
		took = now.Sub(p.began)
	}
	p.began = now
	// Each pass counts in the exponential mean by its duration, which a coarse clock may report as 0.
	share := min(1, took.Seconds()/paceMemory.Seconds())
	p.rate += share * (float64(max(wakeups-paceFree, 0))/max(took, time.Microsecond).Seconds() - p.rate)
}
