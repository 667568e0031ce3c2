package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/chaos/internal/driver"
)

const (
	// pollEvery is how often a run looks at something that it waits for.
	pollEvery = 50 * time.Millisecond
	// jumpsMax limits the jumps at the end, because a timer may set itself again forever. Without
	// invariants, they only serve the coverage.
	jumpsMax, coverageJumpsMax = 32, 4
	// coveragePatience limits the wait for pending work if no invariant depends on it.
	coveragePatience = 10 * time.Second
	// jumpAfter is how long the clocks wait for pending work, which may itself wait for them.
	jumpAfter = 3 * time.Second
	// jumpLead is how long before a timer a jump under load may end, so that the timer races with clients.
	jumpLead = 500 * time.Millisecond
	// jumpHorizons limits the sum of the jumps under load, in horizons.
	jumpHorizons = 3
	// aheadMax keeps the times of the nodes within an int64.
	aheadMax = 100 * 365 * 24 * time.Hour
	// probeInterval is that of the nodes' gossip.
	probeInterval = 500 * time.Millisecond
)

// waits returns the times from now to those due times and ends of long sleeps that lie within the horizon, sorted.
func (r *run) waits(due []time.Time) (waits []time.Duration) {
	times := slices.Concat(due, r.clock.Sleepers())
	now := r.clock.Now()
	for _, at := range times {
		if d := at.Sub(now); d <= min(r.driver.Run().Horizon, aheadMax-r.clock.Ahead()) {
			waits = append(waits, max(d, 0))
		}
	}
	slices.Sort(waits)
	return waits
}

// jump moves the clocks of all nodes ahead. It ends injected faults, so call it only between them.
// A node follows the median of the clocks, so it accepts the jump once it has probed half of the others.
func (r *run) jump(d time.Duration) {
	d = d.Truncate(time.Millisecond) + time.Millisecond // the unit of the nodes' offsets
	r.clock.Advance(d, time.Duration(len(r.nodes())/2+2)*probeInterval)
	r.cfg.processes().ahead.Add(int64(d))
	r.everywhere(cluster.InjectedFaults{}, 0) // it notes the nodes that do not answer
	if d > time.Second {
		r.tell("jump", fmt.Sprintf("all clocks jump ahead by %v", d.Round(time.Second)))
	}
}

// jumpUnderLoad sometimes moves the clocks to a random timer.
func (r *run) jumpUnderLoad(rng *rand.Rand) {
	if !r.cfg.forwardsTasks() || slices.ContainsFunc(r.cfg.Workloads, usesMachineTime) || rng.IntN(3) == 0 {
		return
	}
	_, due, err := r.pending()
	waits := r.waits(due)
	if err != nil || len(waits) == 0 {
		return
	}
	d := waits[rng.IntN(len(waits))] - time.Duration(rng.Int64N(int64(jumpLead)))
	if d > time.Second && (r.clock.Ahead()+d)/jumpHorizons <= r.driver.Run().Horizon && r.allReady() {
		r.jump(d)
	}
}

// usesMachineTime reports whether a workload compares the nodes' times with the machine's clock.
func usesMachineTime(workload string) bool {
	return slices.Contains([]string{"timers", "cron", "lock", subscriptionsWorkload}, workload)
}

func (r *run) allReady() bool {
	ctx, cancel := context.WithTimeout(r.ctx, time.Second)
	defer cancel()
	return !slices.ContainsFunc(r.nodes(), func(name string) bool { return !r.target.Ready(ctx, name) })
}

// settled is how the wait for pending work has ended.
type settled struct {
	// observed is set if the run can see pending work.
	observed bool
	// busy describes work that did not end, and timers those that the jumps did not reach.
	busy, timers string
}

// settle waits until the last steps have ended, and no departure, send, task or timer within the horizon is
// pending. It moves the clocks ahead to reach timers.
func (r *run) settle(workloads *driver.Crew) (end settled) {
	defer workloads.Dismiss()
	jumps, patience := jumpsMax, r.cfg.Patience
	if !r.driver.HasInvariants() {
		jumps, patience = coverageJumpsMax, min(patience, coveragePatience)
	}
	for since := time.Now(); !r.driver.Failed(); r.pause(r.ctx, pollEvery) {
		// The clients come first: one that works now may have started something that pending has not seen.
		done := workloads.Done()
		idle := workloads.Idle()
		if idle {
			began := time.Now()
			if !r.awaitMembers() {
				return settled{busy: "the members differ from the open connections"}
			}
			since = since.Add(time.Since(began))
			idle = workloads.Idle() // a departure may have woken a client
		}
		busy, due, err := r.pending()
		end.observed = err == nil && r.cfg.forwardsTasks()
		waits := r.waits(due)
		quiet := idle && len(busy) == 0
		switch canJump := end.observed && len(waits) > 0 && jumps > 0; {
		case canJump && (quiet || time.Since(since) > jumpAfter):
			r.jump(waits[len(waits)-1])
			since = time.Now()
			jumps--
		case !quiet && time.Since(since) < patience:
		case !done:
			r.tell("note", "the run ends the steps that still wait")
			workloads.Dismiss()
			since = time.Now()
			if !r.await(workloads) {
				r.noVerdict = "the code of the scenario blocks; it may wait only in its client, in actors.Report and in Sleep"
				return end
			}
		default:
			if len(busy) > 0 {
				end.busy = busy[0]
				r.tell("note", fmt.Sprintf("still pending after %v: %s", patience, end.busy))
			} else if len(waits) > 0 {
				end.timers = fmt.Sprintf("timers or retries were still pending after %d jumps of the clocks", jumpsMax)
			}
			return end
		}
	}
	return end
}

// await reports whether the clients of a dismissed crew end in time.
func (r *run) await(crew *driver.Crew) bool {
	for deadline := time.Now().Add(r.cfg.CallTimeout + time.Second); !crew.Done() && time.Now().Before(deadline); {
		r.pause(r.ctx, pollEvery)
	}
	return crew.Done()
}

// accompanyPatience limits the setup and the final invariants, in multiples of Config.Patience.
const accompanyPatience = 5

// accompany waits for the setup or the final invariants. It moves the clocks ahead while they wait.
func (r *run) accompany(ctx context.Context, what string, crew *driver.Crew) {
	defer crew.Dismiss()
	limit := accompanyPatience * r.cfg.Patience
	began := time.Now()
	for jumped := time.Now(); !crew.Done(); r.pause(r.ctx, pollEvery/5) {
		if ctx.Err() != nil {
			r.noVerdict = "the run was interrupted during " + what
			return
		}
		if time.Since(began) > limit {
			r.noVerdict = fmt.Sprintf("%s did not end within %v", what, limit)
			return
		}
		if !crew.Idle() || !r.cfg.forwardsTasks() {
			continue
		}
		if busy, due, err := r.pending(); err == nil && (len(busy) == 0 || time.Since(jumped) > jumpAfter) {
			if waits := r.waits(due); len(waits) > 0 {
				r.jump(waits[0])
				jumped = time.Now()
			}
		}
	}
}
