package sim

import (
	"cmp"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/verify/warnings"
	"github.com/ringmaster/ringmaster/messages"
)

// Timers, sends and task results whose handlers keep failing stay until an operator acts. Once the
// faults have ended, the simulation is that operator: it discards what the cluster's health
// reports as failing. Work that is stuck without being reported stays pending, which is a violation.

// noteFailing records whether a health report counts failing work.
func (s *settler) noteFailing(v *messages.ClusterHealth) {
	b := v.GetBacklog()
	s.failingReported = b.GetFailingTimers()+b.GetFailingSends()+b.GetFailingTasks() > 0
}

// operate is Sleep for the operator. It takes longer if there is work to discard.
func (s *settler) operate(d time.Duration) {
	for until := s.scheduler.Now() + int64(d); s.scheduler.Now() < until; {
		s.director.Sleep(min(time.Second, time.Duration(until-s.scheduler.Now())))
		if s.failingReported {
			s.failingReported = false
			s.discardFailing()
		}
	}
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
	const defaultFailures, listed = 8, 1000
	operator := s.operatorClient()
	ask := func(partition uint64, m *messages.AskFailing) []*messages.FailingWork {
		list := &messages.FailingList{}
		// After an error, the next health report leads here again.
		_ = operator.Ask(partition, &messages.Question{Question: &messages.Question_Failing{Failing: m}}, list)
		return list.GetWork()
	}
	for p := uint64(1); p <= uint64(s.cfg.Partitions); p++ {
		for _, f := range ask(p, &messages.AskFailing{Limit: listed}) {
			if f.GetNeedsProgram() || int(f.GetAttempts()) < cmp.Or(s.cfg.Limits.SendFailures, defaultFailures) {
				continue
			}
			discard := &messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_DISCARD, Kind: f.GetKind(), Key: f.GetKey()}
			if f.GetBehind() == 0 { // without IDs, the discard includes the sends behind it that fail, too
				discard.Ids = []string{f.GetId()}
			}
			s.journal.Log("the operator discards %s of %s/%s: %s", f.GetMethod(), f.GetKind(), f.GetKey(), f.GetReason())
			s.journal.Probe(probeDiscarded)
			warnings.Discarded(s.committed, s.cfg.Seed, f)
			ask(p, discard)
		}
	}
}
