package sim

import (
	"cmp"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// Timers, sends and task results whose handlers keep failing stay until an operator acts. Once the
// faults have ended, the simulation is that operator: it discards what the cluster's health
// reports as failing. Work that is stuck without being reported stays pending, which is a violation.

// noteFailing records whether a health report counts failing work.
func (w *World) noteFailing(v *messages.ClusterHealth) {
	b := v.GetBacklog()
	w.failingReported = b.GetFailingTimers()+b.GetFailingSends()+b.GetFailingTasks() > 0
}

// operate is Sleep for the operator. It takes longer if there is work to discard.
func (w *World) operate(d time.Duration) {
	for until := w.now + int64(d); w.now < until; {
		if w.Sleep(min(time.Second, time.Duration(until-w.now))); w.failingReported {
			w.failingReported = false
			w.discardFailing()
		}
	}
}

// discardFailing discards the work that has used up its attempts. It leaves work that waits for
// another program, because the nodes of a healed cluster run the newest one.
func (w *World) discardFailing() {
	const defaultFailures, listed = 8, 1000
	if w.operator == nil {
		w.operator = w.newClient(w.director)
		w.operator.Typical()
	}
	ask := func(partition uint64, m *messages.AskFailing) []*messages.FailingWork {
		list := &messages.FailingList{}
		// After an error, the next health report leads here again.
		_ = w.operator.Ask(partition, &messages.Question{Question: &messages.Question_Failing{Failing: m}}, list)
		return list.GetWork()
	}
	for p := uint64(1); p <= uint64(w.cfg.Partitions); p++ {
		for _, f := range ask(p, &messages.AskFailing{Limit: listed}) {
			if f.GetNeedsProgram() || int(f.GetAttempts()) < cmp.Or(w.cfg.Limits.SendFailures, defaultFailures) {
				continue
			}
			discard := &messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_DISCARD, Kind: f.GetKind(), Key: f.GetKey()}
			if f.GetBehind() == 0 { // without IDs, the discard includes the sends behind it that fail, too
				discard.Ids = []string{f.GetId()}
			}
			w.log("the operator discards %s of %s/%s: %s", f.GetMethod(), f.GetKind(), f.GetKey(), f.GetReason())
			w.probe(probeDiscarded)
			w.committed.Coverage.Warnings[fmt.Sprintf("%s.%s kept failing for a timer, send or task, which needs an operator", f.GetKind(), f.GetMethod())]++
			ask(p, discard)
		}
	}
}
