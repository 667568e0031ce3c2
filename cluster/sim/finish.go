package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/warnings"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/deploy"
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
	// catchUpRounds limits how often that time is extended for snapshots and elections.
	catchUpRounds = 8
)

// finalChecks runs the second phase, and checks the histories after it.
type finalChecks struct {
	*core
	clients *clientEnv
	settler *settler
	// atEnd are the test's own checks, and watchers those that must get all events.
	atEnd    []func(c *Client)
	watchers []*Watcher
	// verdicts are those of the histories that are not linearizable.
	verdicts []consistency.Verdict
}

// conclude ends all faults and checks that the cluster makes progress, answers for every
// actor, and ends with equal replicas.
func (f *finalChecks) conclude() {
	if f.rollout != nil {
		f.rollout.Await(f.director)
		f.rollout.Check()
	}
	f.faults.Stop()
	f.awaitRecovery(graceTime)
	if f.scenario != nil {
		f.scenario.healthy = true
	}
	before := make([]int, len(f.clients.all))
	for i, c := range f.clients.all {
		before[i] = c.acked
	}
	turnsBefore := len(f.committed.Ordered())
	start := f.scheduler.Now()
	f.awaitRecovery(progressTime)
	for i, c := range f.clients.all[:len(before)] {
		stuck := c.busySince >= 0 && c.acked == before[i] && !c.ofTask
		// Failing sends throttle their sender's clients. The end of the run decides whether they recover.
		throttled := f.settler.judgesFailing() && f.settler.failingSeen && c.heard.GetCode() == messages.Code_CODE_OVERLOADED
		if stuck && !throttled && !waitsForBacklog(c, f.committed.Ordered()[turnsBefore:]) && !f.waitsForOtherWatch(c, start) {
			f.journal.Violate("progress after healing", "client %d completed nothing for %v; it has waited since %v: %v; last answer: %v",
				i, progressTime, time.Duration(c.busySince), c.request, c.heard)
		}
	}
	f.settler.awaitPlacement()
	f.checkService() // while clients work: a last write to every group would hide differences between replicas
	f.clients.draining = true
	f.finishClients()
	f.fleet.SettleClocks()
	f.settlePending()
	if f.settler.awaitMembers() {
		f.settlePending()
	}
	if !f.mixed() {
		f.committed.CheckDeclared(f.served())
	}
	f.finalQuestions()
	for _, check := range f.atEnd {
		check(f.clients.add(f.director))
	}
	f.finishWatchers()
	f.checkDirectory()
	f.fleet.FreezeClocks()
	f.clients.members.frozen = true
	if f.clients.jumpsClocks() {
		f.settler.awaitPending(catchUpTime) // timers may have started tasks until now
	}
	f.awaitCatchUp()
	f.fleet.Ring.CompareReplicas(f.committed)
	f.fleet.Ring.CompareConfigurations()
}

// briefPoll is how often a brief run looks whether it can continue.
const briefPoll = 500 * time.Millisecond

// awaitRecovery lets the cluster recover for some time. A brief run only waits until no client waits, unless
// groups move: a new ring owner starts to balance late, and no move finishes once the clocks are frozen.
func (f *finalChecks) awaitRecovery(d time.Duration) {
	if !f.cfg.brief || f.fleet.Ring.Moving {
		f.settler.operate(d)
		return
	}
	start := f.scheduler.Now()
	for f.settler.operate(briefPoll); f.scheduler.Now() < start+int64(d) && f.clientWaits(); {
		f.settler.operate(briefPoll)
	}
}

// clientWaits reports whether any client, other than a task's, has an open operation.
func (f *finalChecks) clientWaits() bool {
	return slices.ContainsFunc(f.clients.all, func(c *Client) bool { return c.busySince >= 0 && !c.ofTask })
}

// waitsForBacklog reports whether the client is refused by an overloaded actor whose sends arrive in
// these turns. Under a seed's low limits, a correct program can have such a backlog.
func waitsForBacklog(c *Client, turns []*committed.Turn) bool {
	return c.heard.GetCode() == messages.Code_CODE_OVERLOADED && slices.ContainsFunc(turns, func(t *committed.Turn) bool {
		d := t.Message.GetCause().GetDelivery()
		return d != nil && d.GetFromKind() == c.request.GetKind() && d.GetFromKey() == c.request.GetKey()
	})
}

// waitsForOtherWatch reports whether the client's watch is refused while another one of the same group was answered
// since a time. A seed may allow one open watch per group, which another client can occupy again and again.
func (f *finalChecks) waitsForOtherWatch(c *Client, since int64) bool {
	if c.heard.GetCode() != messages.Code_CODE_OVERLOADED || c.request.GetQuestion().GetWatch() == nil {
		return false
	}
	table := f.fleet.Ring.Table()
	group := ring.GroupOf(table, c.request.GetPartition())
	return slices.ContainsFunc(f.watchers, func(wa *Watcher) bool {
		return wa.answeredAt > since && ring.GroupOf(table, wa.partition) == group
	})
}

// settlePending waits for pending sends, timers and tasks. In a mixed cluster, some may wait for the rest of the upgrade.
func (f *finalChecks) settlePending() {
	settle := f.settler.settle
	if f.clients.jumpsClocks() {
		settle = f.settler.expireTimers
	}
	if f.rollout == nil {
		settle()
		return
	}
	f.rollout.Unblock(f.director)
	settle()
	if f.rollout.Unblock(f.director) {
		settle()
	}
	f.rollout.Check()
}

// awaitCatchUp waits until no snapshot has been installed and no master has been replaced for catchUpTime. A node
// receives few snapshots at a time, so a replica may wait for those of other groups. An election appends an entry.
// Frozen clocks can cause one, because an idle slave can't tell which of its ticks passed before a heartbeat.
func (f *finalChecks) awaitCatchUp() {
	changes := func() int {
		return f.journal.Probes["replica: "+replica.EventSnapshot] + f.journal.Probes["replica: "+replica.EventSlave]
	}
	for range catchUpRounds {
		before := changes()
		for waited := time.Duration(0); f.cfg.brief && waited < catchUpTime; waited += briefPoll {
			f.director.Sleep(briefPoll)
			if f.fleet.Ring.CaughtUp(f.committed) {
				return
			}
		}
		f.director.Sleep(catchUpTime)
		if changes() == before {
			return
		}
	}
}

// finishClients waits until every client has ended its operation.
func (f *finalChecks) finishClients() {
	until := f.scheduler.Now() + int64(f.cfg.Deadline+5*time.Second)
	for f.scheduler.Now() < until {
		if !f.clientWaits() {
			return
		}
		f.settler.operate(100 * time.Millisecond)
	}
	f.journal.Violate("every operation ends", "clients still wait %v after the end of work", f.cfg.Deadline+5*time.Second)
}

// finalQuestions runs all queries of every actor of the history: acknowledged changes must
// be there.
func (f *finalChecks) finalQuestions() {
	c := f.clients.add(f.director)
	c.patience, c.checks = f.cfg.Deadline, true
	asked := map[actors.ActorID]bool{}
	for _, op := range slices.Concat(f.history.Ops(), f.history.Internal()) {
		if asked[op.Actor] {
			continue
		}
		asked[op.Actor] = true
		for _, m := range openMethods(f.cfg.behavior(op.Actor.Kind)) {
			if m.Query {
				f.finalQuestion(c, op.Actor, m)
			}
		}
	}
}

func (f *finalChecks) finalQuestion(c *Client, actor actors.ActorID, m *actors.Method) {
	failures := func() int { return f.committed.Coverage.Method(m.String()).Failed }
	for try := 1; ; try++ {
		began := f.scheduler.Now()
		failed := failures()
		_, err := c.Invoke(c.Context(), actors.Invocation{Actor: actor, Method: m.Name, Query: true})
		if took := time.Duration(f.scheduler.Now() - began); took > answerTime {
			f.journal.Violate(guaranteeAnswers, "%s of %s took %v: %v", m.Name, actor, took, err)
			return
		}
		if err == nil || actors.RejectionOf(err) != nil || deploy.Explained(err) {
			return
		}
		if actors.CodeOf(err) == messages.Code_CODE_FAILED && failures() > failed {
			return // the handler ran, and fails for the empty request
		}
		if actors.CodeOf(err) != messages.Code_CODE_FAILED || try == 10 {
			f.journal.Violate(guaranteeAnswers, "%s of %s: %v", m.Name, actor, err)
			return
		}
		f.director.Sleep(5 * time.Second) // an actor that panicked often backs off for a while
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

// checkHistories replays the committed turns, and checks the clients' answers against them.
func (f *finalChecks) checkHistories() {
	if f.fleet.Points.Passed["replica.deliver"] > f.committed.Sends() {
		f.journal.Probe(probeRedelivered)
	}
	workflows.Check(f.committed, f.cfg.parks) // first, because it names the step
	paths := f.committed.Replay()
	if f.clients.findsMistakes() && !f.cfg.AllowOverflow {
		f.committed.CheckOverflows(paths)
	}
	for _, kind := range f.cfg.Unjudged {
		f.committed.Coverage.Unchecked[kind] = "Config.Unjudged names the kind"
	}
	f.checkAnswers(paths)
	warnings.Check(f.committed, f.cfg.Seed)
	if f.clients.findsMistakes() {
		warnings.Growth(f.committed, f.cfg.Seed, paths)
	}
}
