package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/failing"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/warnings"
	"github.com/ringmaster/ringmaster/messages"
)

// Timers, sends and task results whose handlers keep failing stay until an operator acts. Once the
// faults have ended, the simulation is that operator: it discards what the cluster's health
// reports as failing. Work that is stuck without being reported stays pending, which is a violation.
//
// If the run looks for the program's mistakes, the operator leaves failing work alone until the clients have ended, and
// then gives it time to recover; see package failing. What is left after that is a violation.

const (
	discardPrefix = "the operator discards "
	// supervisorTime is how long the operator leaves failing work to the program's own supervisors.
	supervisorTime = 5 * time.Second
)

// noteFailing records whether a health report counts failing work.
func (s *settler) noteFailing(v *messages.ClusterHealth) {
	b := v.GetBacklog()
	s.failingReported = b.GetFailingTimers()+b.GetFailingSends()+b.GetFailingTasks() > 0
	s.failingSeen = s.failingSeen || (s.failingReported && s.faults.Over())
}

// operate is Sleep for the operator. It takes longer if there is work to discard.
func (s *settler) operate(d time.Duration) {
	for until := s.scheduler.Now() + int64(d); s.scheduler.Now() < until; {
		s.director.Sleep(min(time.Second, time.Duration(until-s.scheduler.Now())))
		if s.failingReported {
			s.failingReported = false
			s.handleFailing()
		}
	}
}

func (s *settler) handleFailing() {
	switch {
	case !s.judgesFailing() || s.failingJudged:
		s.discardFailing()
	case s.settling:
		s.judgeFailing()
	}
}

// judgesFailing reports whether work that keeps failing is a violation. A deploy has its own checks, which know the
// release that is to blame.
func (s *settler) judgesFailing() bool { return s.clients.findsMistakes() && s.rollout == nil }

// judgeFailing reports the work that does not recover. It reports whether any work was failing.
func (s *settler) judgeFailing() bool {
	failed, waited := failing.Await(healedCluster{s})
	for _, w := range failed {
		s.failingJudged = true
		// Work in a backup may have been failing before. Its discard is a warning.
		inherited := func(open committed.Work) bool { return open.Actor() == w.Actor && open.By.Restored() }
		if !slices.ContainsFunc(s.committed.OpenWork(), inherited) {
			s.committed.Mistake(failing.Guarantee, w.Actor, w.Handler, s.scheduler.Now(), "%s", w)
		}
	}
	return waited
}

// healedCluster implements failing.Cluster.
type healedCluster struct{ *settler }

func (c healedCluster) Failing(retry bool) (all []*messages.FailingWork) {
	m := &messages.AskFailing{Limit: failing.ListedMax}
	if retry {
		m.Action = messages.FailingAction_FAILING_ACTION_RETRY
	}
	for p := uint64(1); p <= uint64(c.cfg.Partitions); p++ {
		all = append(all, c.askFailing(p, m)...)
	}
	return all
}

func (c healedCluster) Read(read func(*committed.Log, func(actors.ActorID) *consistency.ActorState)) {
	read(c.committed, c.committed.Stored)
}

func (c healedCluster) Horizon() time.Duration {
	horizon := min(jumpMax, advanceMax-c.fleet.Clocks.Advanced())
	if c.scenario != nil {
		return min(horizon, c.scenario.Horizon)
	}
	return horizon
}

func (c healedCluster) Jump(d time.Duration) {
	c.clients.members.beforeJump(c.Sleep)
	c.fleet.Clocks.Advance(d)
}

func (c healedCluster) Sleep(d time.Duration) { c.director.Sleep(d) }

func (s *settler) askFailing(partition uint64, m *messages.AskFailing) []*messages.FailingWork {
	list := &messages.FailingList{}
	// After an error, the next health report leads here again.
	_ = s.operatorClient().Ask(partition, &messages.Question{Question: &messages.Question_Failing{Failing: m}}, list)
	return list.GetWork()
}

func (s *settler) operatorClient() *Client {
	if s.operator == nil {
		s.operator = s.clients.add(s.director)
		s.operator.Typical()
	}
	return s.operator
}

// discardFailing discards the work that has used up its attempts. It leaves work that waits for
// another program, because the nodes of a healed cluster run the newest one.
func (s *settler) discardFailing() {
	const defaultFailures = 8
	for p := uint64(1); p <= uint64(s.cfg.Partitions); p++ {
		for _, f := range s.askFailing(p, &messages.AskFailing{Limit: failing.ListedMax}) {
			if f.GetNeedsProgram() || int(f.GetAttempts()) < cmp.Or(s.cfg.Limits.SendFailures, defaultFailures) || s.awaitsSupervisor(f) {
				continue
			}
			discard := &messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_DISCARD, Kind: f.GetKind(), Key: f.GetKey()}
			if f.GetBehind() == 0 { // without IDs, the discard includes the sends behind it that fail, too
				discard.Ids = []string{f.GetId()}
			}
			s.journal.Log("%s%s of %s/%s: %s", discardPrefix, f.GetMethod(), f.GetKind(), f.GetKey(), f.GetReason())
			s.journal.Probe(probeDiscarded)
			warnings.Discarded(s.committed, s.cfg.Seed, f)
			s.askFailing(p, discard)
		}
	}
}

// awaitsSupervisor reports whether a watcher may still repair the actor. Under a seed's low limits, work can use up its
// attempts before the watcher gets its notice.
func (s *settler) awaitsSupervisor(f *messages.FailingWork) bool {
	if !slices.ContainsFunc(s.cfg.bothReleases(), takesNotices) {
		return false
	}
	if s.noticed == nil {
		s.noticed = map[string]time.Duration{}
	}
	failure := fmt.Sprint(f.GetId(), " ", f.GetSince())
	s.noticed[failure] = cmp.Or(s.noticed[failure], s.scheduler.Elapsed())
	if s.scheduler.Elapsed()-s.noticed[failure] >= supervisorTime {
		return false
	}
	s.failingReported = true // the health may not change until then
	return true
}

func takesNotices(b *actors.Behavior) bool {
	notice := (*actors.Notice)(nil).ProtoReflect().Descriptor()
	return slices.ContainsFunc(b.Methods(), func(m *actors.Method) bool { return m.Request.Descriptor() == notice })
}
