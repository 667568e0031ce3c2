package master

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/outbox"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestErasureRemovesOnlyEarlierAnswersOfItsActor(t *testing.T) {
	p := newProbe(t)
	calls := []probeCall{
		p.script("secret").withKey(1), p.script("reject").withKey(2), p.script("kept").to("other").withKey(3),
		p.erasure().withKey(4), p.script("new").withKey(5),
	}
	first := p.run(calls...)
	p.want("the next turn has a later entry", first[4].GetIndex() > first[3].GetIndex(), true)
	for _, next := range []func(){p.flush, p.failOver, p.passes} {
		got := p.run(calls...)
		p.want("repetitions", got, "OK REJECTED kept OK new")
		p.want("dropped", []bool{got[0].GetReplyDropped(), got[1].GetReplyDropped()}, "[true false]")
		p.want("explained", strings.Contains(got[0].GetMessage(), "erased"), true)
		p.want("outcome", p.outcome(calls[0]).GetReply(), "[]")
		next()
		p.want("unwritten erasures", len(p.sessions.erased), 0)
	}
}

func TestErasuresAfterAWriteOfRowsStayInForce(t *testing.T) {
	p := newProbe(t)
	calls := []probeCall{p.script("a").withKey(1), p.script("b").to("y").withKey(2)}
	p.run(calls...)
	p.age(1)
	p.call(command("x", "Add", 1, 1)) // a session in a partition without erasures
	p.run(p.erasure(), p.erasure().to("y"))
	p.RowsWritten(p.state.Stored)
	p.want("repetitions", p.run(calls...), "OK OK")
}

func TestErasureEndsAQuarantine(t *testing.T) {
	p := newProbe(t)
	for range p.env.Cfg.Limits.PoisonAfter + 1 {
		p.want("reply", p.run(p.script("panic")), "FAILED")
	}
	p.want("runs", len(p.ran), p.env.Cfg.Limits.PoisonAfter)
	p.run(p.erasure())
	p.want("failures are remembered", p.failures.Any(), false)
}

func TestErasureNamesTheNewestSendOfItsActor(t *testing.T) {
	// The map workers of a partition count as one sender.
	worker := func(n uint32) string { return protocol.MapWorkerKey(protocol.PastMaps, n) }
	for key, erased := range map[string]string{"x": "x", worker(1): worker(2)} {
		for _, committed := range []bool{false, true} {
			p := newProbe(t)
			p.env.Cfg.Limits.RoundsInFlight, p.log.holdEntries = 3, !committed
			p.run(p.script("send send").to(key))
			newest := p.lastTurn().GetSends()[1].GetSequence()
			p.run(p.script("send").to("other"))
			p.run(p.erasure().to(erased))
			p.release()
			want := &messages.ErasedSend{Partition: 3, Sequence: newest, Sender: outbox.SenderTag(actorOf(p.lastTurn()))}
			p.want("sends", p.lastTurn().GetErasure().GetSends(), []*messages.ErasedSend{want})
		}
	}
}

// sendsOfErasure lists the sends that an erasure of x adds to some of its own.
func (p *probe) sendsOfErasure(own ...*messages.Send) (list []string) {
	e := &messages.Turn{Sends: own}
	p.run(p.query())
	p.recorder.recordErasure(p.activation(), e)
	for _, s := range e.GetSends()[len(own):] {
		list = append(list, s.GetMethod(), s.GetKey())
	}
	return list
}

func TestErasureOfARunReachesTheMapWorkersOfEachPartition(t *testing.T) {
	p := newProbe(t)
	p.table.PartitionCount = 3
	key := func(n uint32) string { return protocol.MapWorkerKey(protocol.PastMaps, n) }
	partitions := map[string]uint64{key(0): 2, key(1): 1, key(2): 2, key(3): 1, key(4): 3}
	p.env.Cfg.PartitionOf = func(_, key string) uint64 { return partitions[key] }
	p.want("sends", p.sendsOfErasure(&messages.Send{Key: key(0), Method: "Purge"}), []string{"Purge", key(1), "Purge", key(4)})
}

func TestErasureReachesTheCursorsOfItsPartition(t *testing.T) {
	p := newProbe(t)
	for _, key := range []string{"cursor", "remote", catalogKey} {
		id := actors.ActorID{Kind: actors.SubscriptionKind, Key: key}
		p.store.Edit(rows.PutMessage(rows.ActorKey(p.partition().Space, id), &messages.ActorRow{Version: 1}))
	}
	p.want("sends", p.sendsOfErasure(), "[Forget cursor]")
	p.run(p.erasure())
	p.want("payload", p.lastTurn().GetSends()[0].GetPayload(), encode(wrapperspb.Int64(p.lastEntry().GetTime())))
}

func TestErasureReachesTheNotedPartitions(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("reject").atomicFrom("remote", 1), p.script("a").atomicFrom("near", 2))
	for _, partition := range []uint64{1, probePartition} {
		p.recorder.addNote(p.partition(), protocol.CopyNotes(), partition)
	}
	to := func(partition uint64) string { return ring.CursorKey(partition, "") }
	const rejections, copies = apply.EraseRejectionsMethod, apply.EraseCopiesMethod
	p.want("sends", p.sendsOfErasure(), []string{rejections, to(3), copies, to(1)})
	p.damage(rows.SessionKey(p.partition().Space, string(notesSession(p.actorID()))))
	p.run(p.script("reject").atomicFrom("remote", 3))
	p.want("turns without a note", len(p.lastEntry().GetTurns()), 1)
	p.want("with damaged notes", p.sendsOfErasure(), []string{rejections, to(1), rejections, to(2), copies, to(1)})
	p.setLevel(ring.Level4)
	p.want("before the upgrade", p.sendsOfErasure(), "[]")
}

func TestOnlyRejectionsOfHandlersMayHaveData(t *testing.T) {
	for why, want := range map[*messages.Rejection]bool{
		{Message: "a"}: true, {Code: "a"}: false,
		{Message: "a", Abort: messages.Abort_ABORT_CONFLICT}: false, {Message: "a", Abort: messages.Abort_ABORT_BUSY}: false,
	} {
		if got := mayHaveData(why); got != want {
			t.Errorf("%v: got %t", why, got)
		}
	}
}

func TestErasureOfAnswersWaitsOnlyForEarlierTransactionsOfItsPartition(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("atomic"))
	began := p.activation().prepared.row.GetBegan()
	erase := func(sequence uint64, at int64) probeCall {
		c := &messages.Call{Kind: actors.SubscriptionKind, Key: "x", Method: apply.EraseRejectionsMethod}
		c.Payload = encode(wrapperspb.Int64(at))
		return probeCall{c}.sentBy("ann", sequence, 0)
	}
	earlier := erase(1, began-clockSlack-1)
	later := erase(2, began-clockSlack)
	p.want("replies", p.run(earlier, earlier, later), "OK OK OVERLOADED")
	p.want("logged turns", len(p.lastEntry().GetTurns()), 1)
	p.want("in another partition", p.call(later.Call).GetCode(), actors.CodeOK)
	later.Payload = []byte{0xff}
	p.want("invalid time", p.run(later), "FAILED")
}

func TestErasuresWriteNoNewFieldsBeforeTheirLevels(t *testing.T) {
	p := newProbe(t)
	p.setLevel(ring.Level4)
	p.run(p.script("reject").atomicFrom("remote", 1))
	p.want("turns without a note", len(p.lastEntry().GetTurns()), 1)
	p.run(p.script("send"), p.erasure())
	p.want("sender", p.lastTurn().GetErasure().GetSends()[0].GetSender(), 0)
}

func TestOnlyAnActorsOwnErasureRemovesItFromReports(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("timer:fail"))
	p.wait(10 * time.Second)
	p.contention.add(p.actorID(), lockCost{waits: 1})
	p.erased(&messages.Turn{Kind: "probe", Key: "x", Offset: 1}, p.state.Applied)
	p.want("contended actors after an erasure of answers", len(p.contention.current), 1)
	p.run(p.erasure())
	p.want("after the actor's erasure", len(p.contention.current), 0)
	p.ticks(1)
	p.wantNoTimers()
}

func TestTopicsErasureWaitsForTheSendsOfAllTopicsOfItsPartition(t *testing.T) {
	p := newProbe(t)
	topic := actors.ActorID{Kind: protocol.TopicKind, Key: "news"}
	p.want("sender", p.erasedSender(topic), allTopics(probePartition))
	req := &call.Request{Partition: probePartition, Call: &messages.Call{}}
	erasing := p.ledger.newTurn(req)
	erasing.Method = &actors.Method{Name: protocol.TopicErase}
	a := &activation{Activation: turns.Activation{ID: topic, Behavior: counter()}, pt: p.partition()}
	p.recorder.record(a, erasing, &actors.Effects{}, &messages.Reply{})
	first := p.pipeline.open.entry.GetTurns()[0]
	p.want("erased actor", actorOf(first), allTopics(probePartition))
	p.want("its offset", first.GetOffset(), 1)
}
