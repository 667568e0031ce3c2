package master

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

func TestStepsOfARequestAreObservedInOrder(t *testing.T) {
	p := newProbe(t)
	var steps []string
	p.env.Cfg.Observe = func(e shared.Event) { steps = append(steps, e.Name) }
	p.run(p.script("a"))
	p.want("command", steps, "[request turn propose commit reply]")
	steps = nil
	p.outcome(p.script("").withKey(1))
	p.want("fence", steps, "[request request fenced propose commit reply]")
}

func TestProposalIsKeptOnlyUntilItsCommit(t *testing.T) {
	p := newProbe(t)
	p.log.holdEntries = true
	p.run(p.script("a").numbered(1, 1))
	b := p.pipeline.inFlight[0]
	p.want("time of the proposal", b.began, p.now)
	p.want("its entry", p.Proposed(b.index, p.env.Term), p.lastEntry())
	p.want("another index", p.Proposed(b.index+1, p.env.Term), "<nil>")
	p.want("another term", p.Proposed(b.index, p.env.Term+1), "<nil>")
	p.release()
	p.want("after the commit", fmt.Sprint(b.entry, b.replies, b.answers, p.pipeline.newest), "<nil> [] [] [<nil> <nil>]")
}

func TestMasterLoadsAfterItsOwnEntryAndAPendingWrite(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a send"))
	p.End()
	p.elect()
	p.Committed(p.state.Applied, p.env.Term-1)
	p.want("loading after an older entry", p.mode.Is(shared.BlockLoading), true)
	p.store.Edit(p.state.Build(p.env.Term - 1)...)
	p.passes()
	p.want("loading during the write", p.mode.Is(shared.BlockLoading), true)
	p.state.Written(p.state.Base.GetIndex())
	p.RowsWritten(p.state.Stored)
	p.passes()
	p.want("deliveries of both masters", len(p.delivered), 2)
	p.flush()
	p.want("pending sends", p.outbox.Count(), 1)
}

func TestMasterWaitsForATickAfterARefusalOfAnIdleLog(t *testing.T) {
	p := newProbe(t)
	p.log.refuse = true
	p.want("refused", p.run(p.script("lost")), "NOT_MASTER")
	p.log.refuse = false
	p.resume()
	p.want("serves in the same tick", p.mode.Allows(shared.ActivityServe), false)
	p.ticks(1)
	p.want("in the next", p.run(p.script("a")), "a")
}

func TestNoTurnFollowsASplitUntilItIsApplied(t *testing.T) {
	for obstacle, arrange := range map[string]func(*probe){
		"":            func(*probe) {},
		"refusal":     func(p *probe) { p.log.refuse = true },
		"earlier end": func(p *probe) { p.log.onAdvance = p.End },
		"later end":   func(p *probe) { p.log.onAdvance = func() { p.log.onAdvance = p.End } },
	} {
		p := newProbe(t)
		got := p.submit(p.script("a"))
		arrange(p)
		index, ok := p.ProposeSplit([]uint64{probePartition})
		p.want("success; obstacle "+obstacle, ok, obstacle == "")
		p.want("proposed", index == p.log.LastIndex(), ok || obstacle == "later end")
		p.want("pending turn", got, "NOT_MASTER")
		p.resume()
		p.want("serves", p.mode.Allows(shared.ActivityServe), false)
	}
}

func TestOnlySlowTurnsLeaveABatchWithoutUrgency(t *testing.T) {
	for name, other := range map[string]func(*probe) []probeCall{
		"nothing":     func(*probe) []probeCall { return nil },
		"query":       func(p *probe) []probeCall { return []probeCall{p.query()} },
		"fast turn":   func(p *probe) []probeCall { return []probeCall{p.script("").to("y")} },
		"transaction": func(p *probe) []probeCall { return []probeCall{p.script("atomic")} },
	} {
		p := newProbe(t)
		p.env.Cfg.Limits.RoundsInFlight, p.log.holdEntries = 1, true
		p.run(p.script("a"))
		_, finish := p.occupy(p.script("slow"))
		p.run(other(p)...)
		finish()
		p.want("urgent with "+name, p.pipeline.open.urgent, name != "nothing")
	}
}

func TestSendStartsAlthoughAPlainTurnEndsItsEntry(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"), p.script("send"), p.script("b"))
	p.want("sends", len(p.delivered), 1)
	p.inNetwork[0].Done(&messages.Reply{Code: actors.CodeOK})
	p.ticks(int(p.env.Cfg.Limits.TellTicks) + 2)
	p.want("logged deliveries of an idle group", len(p.lastEntry().GetDelivered()), 1)
}

func (tr *probeTracer) RecordSpan(_ *messages.TraceContext, _ [8]byte, name string, _, _ time.Time, _ string, _ ...any) {
	tr.names = append(tr.names, name)
}

func TestBroadcastsAndSpansWaitForTheCommit(t *testing.T) {
	for _, relays := range []bool{false, true} {
		p := newProbe(t)
		tracer := &probeTracer{}
		p.env.Cfg.Tracer = tracer
		want := "[span]"
		if relays {
			p.env.Cfg.Broadcast = func(b *messages.Broadcast) { tracer.names = append(tracer.names, b.GetName()) }
			want = "[span broadcast]"
		}
		p.run(p.query())
		p.recorder.record(p.activation(), p.turnOf(guard.Command), &actors.Effects{
			Broadcasts: []*messages.Broadcast{{Name: "broadcast", Json: make([]byte, 1000)}},
			Spans:      &library.Spans{Finished: []library.FinishedSpan{{Name: "span"}}},
		}, &messages.Reply{})
		p.want("the broadcast counts for the entry", p.pipeline.open.bytes > 1000, relays)
		p.Propose()
		p.want("before the commit", tracer.names, "[]")
		p.passes()
		p.want("after it", tracer.names, want)
	}
}

func TestTurnsWaitForTheirRoundUnlessABackupWaitsForThem(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.After = func(time.Duration, func()) {} // enables rounds, which the probe never starts
	rounds := &p.host.Rounds.plan
	ask := p.query()
	ask.Cause = askedCause
	got := p.run(ask, p.script("a"), ask)
	p.want("before the round", fmt.Sprint(got, p.Gathering()), "OK - - true")
	p.want("answers that wait for it", rounds.heldAnswers, 1)
	p.mode.Set(shared.BlockPaused, true)
	p.Propose()
	p.want("turns in flight", rounds.inFlight, 1)
	p.passes()
	p.want("during a pause", fmt.Sprint(got, p.Gathering()), "OK a a false")
	p.want("turns in flight after the commit", rounds.inFlight, 0)
}

func TestStepsShareABatchBehindAllTurns(t *testing.T) {
	p := newProbe(t)
	line := p.pipeline
	first := line.queueBatch()
	p.want("woken", p.env.Woken, true)
	first.bytes = p.env.Cfg.Limits.EntryBytes/2 - 1
	p.want("a batch with room is shared", line.queueBatch() == first, true)
	first.bytes++
	second := line.queueBatch()
	withTurn := line.open
	line.addTurn(&messages.Turn{})
	last := line.queueBatch()
	p.want("queue", line.queue, []*batch{first, second, withTurn, last})
	p.want("term", last.entry.GetTerm(), p.env.Term)
	p.want("a batch is found by its number", line.batch(withTurn.number) == withTurn, true)
}

func TestPartialBatchesTakeNoRound(t *testing.T) {
	p := newProbe(t)
	line := p.pipeline
	line.proposed(&batch{partial: true})
	for range p.env.RoundsInFlight() {
		p.want("full with a round left", line.full(), false)
		line.proposed(&batch{})
	}
	for _, want := range []bool{true, false} {
		line.committed()
		p.want("full", line.full(), want)
	}
}

func TestBatchSealsSeveralActors(t *testing.T) {
	p := newProbe(t)
	b := p.pipeline.open
	b.seal(counterNamed("a"))
	b.seal(counterNamed("b"))
	p.pipeline.makeWay(counterNamed("c"))
	p.want("closed for another actor", len(p.pipeline.queue), 0)
	p.pipeline.makeWay(counterNamed("a"))
	p.want("closed, partial and urgent", fmt.Sprint(len(p.pipeline.queue), b.partial, b.urgent), "1 true true")
}

func TestOnlyStepsOfARestoreLeaveOtherPartitionsFree(t *testing.T) {
	p := newProbe(t)
	for name, tc := range map[string]struct {
		fill func(*pipeline)
		want string
	}{
		"nothing":  {func(*pipeline) {}, "true false false"},
		"turn":     {func(l *pipeline) { l.addTurn(&messages.Turn{}) }, "false true true"},
		"proposal": {func(l *pipeline) { l.proposed(&batch{}) }, "false true true"},
		"restore":  {func(l *pipeline) { l.queueBatch().entry.Restore = &messages.RestoreStep{Partition: 2} }, "false false true"},
	} {
		l := newPipeline(p.env, 1, 2)
		tc.fill(l)
		p.want("empty and busy with "+name, fmt.Sprint(l.empty(), l.busyFor(p.state.PartitionAt(1)), l.busyFor(p.partition())), tc.want)
	}
}

// onceRefusingLog refuses only the next proposal.
type onceRefusingLog struct{ *fakeLog }

func (l onceRefusingLog) Propose(data []byte) (uint64, error) {
	defer func() { l.refuse = false }()
	return l.fakeLog.Propose(data)
}

func TestQueuedBatchesAreProposedUntilOneIsRefused(t *testing.T) {
	for refuses, want := range map[bool]int{false: 2, true: 0} {
		p := newProbe(t)
		p.env.Cfg.Limits.EntryBytes, p.env.Cfg.Limits.RoundsInFlight = 1, 2
		got := p.submit(p.script("a"), p.script("b"))
		before := len(p.log.entries)
		p.mode.Set(shared.BlockResetting, true)
		p.passes()
		p.want("batches that a blocked master keeps", len(p.pipeline.queue), 2)
		p.mode.Set(shared.BlockResetting, false)
		p.Master.log, p.log.refuse = onceRefusingLog{p.log}, refuses
		p.Propose()
		p.want("proposals", len(p.log.entries)-before, want)
		p.want("both are redirected", got.String() == "NOT_MASTER NOT_MASTER", refuses)
	}
}

func TestOnlyEntriesWithAnswersTagThem(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	p.want("without an answer", p.lastEntry().GetTagsAnswers(), false)
	p.run(p.script("a").withKey(1))
	p.want("with one", p.lastEntry().GetTagsAnswers(), true)
}

// longPoll returns a call that waits for the next value of the actor x.
func (p *probe) longPoll() probeCall {
	c := p.query()
	c.Follow = &messages.Follow{WaitMs: 10_000}
	first := p.run(c)[0]
	c.Follow.Digest = first.GetDigest()
	return c
}

func TestCommitEndsALongPoll(t *testing.T) {
	p := newProbe(t)
	got := p.run(p.longPoll())
	p.log.holdEntries = true
	p.run(p.script("a"))
	p.ticks(2)
	p.want("before the commit", got, "-")
	p.release()
	p.ticks(2)
	p.want("after it", got, "a")
}
