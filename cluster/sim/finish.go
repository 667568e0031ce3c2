package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/messages"
)

// Time limits of the second phase, in virtual time.
const (
	// graceTime is for elections, links and gossip to recover after healing.
	graceTime = 10 * time.Second
	// progressTime is how long every client then has to complete an operation.
	progressTime = 10 * time.Second
	// answerTime limits the final query to each actor.
	answerTime = 10 * time.Second
	// catchUpTime lets slaves catch up and rows reach the disks.
	catchUpTime = 8 * time.Second
	// catchUpRounds limits how often that time is extended for snapshots.
	catchUpRounds = 8
)

// conclude ends all faults and checks that the cluster makes progress, answers for every
// actor, and ends with equal replicas.
func (w *World) conclude() {
	w.faults.stop()
	w.operate(graceTime)
	before := make([]int, len(w.clients))
	for i, c := range w.clients {
		before[i] = c.acked
	}
	w.operate(progressTime)
	for i, c := range w.clients[:len(before)] {
		if c.busySince >= 0 && c.acked == before[i] {
			w.violate("progress after healing", "client %d completed nothing for %v; it has waited since %v: %v; last answer: %v", i, progressTime, time.Duration(c.busySince), c.request, c.heard)
		}
	}
	w.awaitPlacement()
	w.checkService() // while clients work: a last write to every group would hide differences between replicas
	w.draining = true
	w.finishClients()
	w.settleClocks()
	if w.explorer != nil {
		w.expireTimers()
	} else {
		w.Settle()
	}
	w.finalQuestions()
	for _, f := range w.atEnd {
		f(w.newClient(w.director))
	}
	w.finishWatchers()
	w.checkDirectory()
	w.freezeClocks()
	if w.explorer != nil {
		w.awaitPending(catchUpTime) // timers may have started tasks until now
	}
	w.awaitCatchUp()
	w.compareReplicas()
	w.compareConfigurations()
}

// awaitCatchUp waits until no snapshot has been installed for catchUpTime. A node receives few at a
// time, so a replica may wait for those of other groups.
func (w *World) awaitCatchUp() {
	const installed = "replica: " + replica.EventSnapshot
	for range catchUpRounds {
		before := w.probes[installed]
		if w.Sleep(catchUpTime); w.probes[installed] == before {
			return
		}
	}
}

// finishClients waits until every client has ended its operation.
func (w *World) finishClients() {
	until := w.now + int64(w.cfg.Deadline+5*time.Second)
	for w.now < until {
		busy := false
		for _, c := range w.clients {
			busy = busy || c.busySince >= 0
		}
		if !busy {
			return
		}
		w.operate(100 * time.Millisecond)
	}
	w.violate("every operation ends", "clients still wait %v after the end of work", w.cfg.Deadline+5*time.Second)
}

// finalQuestions runs all queries of every actor of the history: acknowledged changes must
// be there.
func (w *World) finalQuestions() {
	c := w.newClient(w.director)
	c.patience, c.checks = w.cfg.Deadline, true
	asked := map[actors.ActorID]bool{}
	for _, op := range slices.Concat(w.history.Ops(), w.history.Internal()) {
		if asked[op.Actor] {
			continue
		}
		asked[op.Actor] = true
		for _, m := range w.behavior(op.Actor.Kind).Methods() {
			if m.Query && !m.Internal {
				w.finalQuestion(c, op.Actor, m)
			}
		}
	}
}

func (w *World) finalQuestion(c *Client, actor actors.ActorID, m *actors.Method) {
	failures := func() int { return w.committed.Coverage.Method(m.String()).Failed }
	for try := 1; ; try++ {
		began, failed := w.now, failures()
		_, err := c.Invoke(c.Context(), actors.Invocation{Actor: actor, Method: m.Name, Query: true})
		if took := time.Duration(w.now - began); took > answerTime {
			w.violate(guaranteeAnswers, "%s of %s took %v: %v", m.Name, actor, took, err)
			return
		}
		if err == nil || actors.RejectionOf(err) != nil {
			return
		}
		if actors.CodeOf(err) == messages.Code_CODE_FAILED && failures() > failed {
			return // the handler ran, and fails for the empty request
		}
		if actors.CodeOf(err) != messages.Code_CODE_FAILED || try == 10 {
			w.violate(guaranteeAnswers, "%s of %s: %v", m.Name, actor, err)
			return
		}
		w.Sleep(5 * time.Second) // an actor that panicked often backs off for a while
	}
}

// describeOps lists operations in the order of their invocation.
func describeOps(ops []*consistency.Op) []string {
	lines := make([]string, 0, len(ops))
	for _, op := range ops {
		returned := "never"
		if op.ReturnTime >= 0 {
			returned = fmt.Sprintf("%.6f", time.Duration(op.ReturnTime).Seconds())
		}
		lines = append(lines, fmt.Sprintf("[%d %d] %.6f to %s, %d attempts, partition %d term %d index %d: %s",
			op.Call, op.Return, time.Duration(op.CallTime).Seconds(), returned, op.Attempts, op.Partition, op.Term, op.Index, op))
	}
	return lines
}
