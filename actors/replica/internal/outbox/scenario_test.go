package outbox

import (
	"cmp"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var rewrite = flag.Bool("rewrite", false, "write the actual events into the scenarios")

// TestScenarios steps through the scenarios in testdata. Regenerate them with -rewrite, and review the difference.
//
// The group has the partitions 1 and 2. The actor x@3 is in partition 3, and x in partition 1. Topics begin with "news". The event
// "+4 x#2 after 1" is an attempt in the fourth tick of the step: it goes to x, is send 2 of its stream, and names its predecessor.
//
//	set NAME=N...           change Limits; the level; the bytes of other groups' sends (others) and redeliveries
//	throttle                leave the outbox eight slots
//	scan N                  let a tick follow a list of N rows in one pass
//	send FROM TO [SORT]     commit a send; see newSend. With count=N, a * in the names stands for 1 to N
//	REPLY [SEND]            answer the oldest attempt of a send, or all attempts; see replies
//	tick N [REPLY]          let time pass, and answer the new attempts
//	log, flush, failover    commit the outbox's reports; write the rows; start the next master
//	begin-flush             start a write of rows, which the next flush ends
//	damage SEND [HOW]       make a row unreadable, or else "missing", "garbled" or "repaired"
//	erase ACTOR SEND        commit an erasure that waits for sends up to this one; ACTOR may be "anyone"
//	receipts REPLY          end the turns in which topics take their receipts
//	turn ACTOR METHOD FROM  commit a turn; without FROM, a timer has caused it
//	retry, discard          act on all failing sends, as an operator
//	show WHAT               see fixture.show
//
// The invariants must hold after each step. In the end, all receivers recover, and nothing may be lost or left.
func TestScenarios(t *testing.T) {
	system := newSystem()
	for _, name := range []string{"delivery", "failures", "memory", "credit", "load", "erasures", "topics"} {
		testkit.RunSteps(t, "testdata/"+name+".txt", *rewrite, func(t *testing.T) func(testkit.Step) []string {
			f := newFixture(t, system)
			t.Cleanup(f.drain)
			return func(s testkit.Step) []string {
				f.events, f.began = nil, f.env.Tick
				f.step(s)
				f.settle()
				f.checkInvariants()
				return f.events
			}
		})
	}
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
}

var replies = map[string]*messages.Reply{
	"ok":            {Code: messages.Code_CODE_OK},
	"reject":        {Code: messages.Code_CODE_REJECTED},
	"reject-1MiB":   {Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Message: strings.Repeat("n", 1<<20)}},
	"reject-512KiB": {Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Message: strings.Repeat("n", 512<<10)}},
	"taken-back":    {Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Code: protocol.TakenBack}},
	"expired":       {Code: messages.Code_CODE_SESSION_EXPIRED},
	"early":         {Code: messages.Code_CODE_TOO_EARLY},
	"lost":          {Code: messages.Code_CODE_UNAVAILABLE},
	"congested":     {Code: messages.Code_CODE_OVERLOADED},
	"busy":          {Code: messages.Code_CODE_OVERLOADED, Term: 1},
	"busy-1s":       {Code: messages.Code_CODE_OVERLOADED, Term: 1, RetryAfterMs: 1000},
	"fail":          {Code: messages.Code_CODE_FAILED, Message: "broken"},
	"unknown":       {Code: messages.Code_CODE_NOT_FOUND, Message: "unknown"},
	"needs-program": {Code: messages.Code_CODE_UNAVAILABLE, Message: "too old", NeedsProgram: true},
}

func (f *fixture) step(s testkit.Step) {
	switch s.Verb {
	case "set":
		for name := range s.Options {
			f.set(name, s.Int(name, 0))
		}
	case "scan":
		f.env.Scanned(s.Number(0))
		f.env.Tick++
		f.Tick()
		f.Pump()
		f.event("%d sends in that pass, further scans %t", f.Count(), f.env.MayScan())
	case "throttle":
		f.env.Throttle = shared.Throttle{}
	case "send":
		f.send(s)
	case "tick":
		for range s.Number(0) {
			before := len(f.attempts)
			f.tick()
			if s.Arg(1) != "" {
				f.answer(before, len(f.attempts), s.Arg(1))
			}
		}
	case "log":
		f.log()
	case "begin-flush":
		f.store.Edit(f.state.Build(1)...)
	case "flush":
		f.flush()
	case "failover":
		f.Close()
		f.load()
	case "damage":
		f.damage(f.sent[s.Arg(0)], s.Arg(1))
	case "erase":
		last := f.sent[s.Arg(1)]
		awaited := &messages.ErasedSend{Partition: last.GetPartition(), Sequence: last.GetSequence(), Sender: tagOf(s.Arg(0))}
		f.erased[awaited.GetSender()] = s.Arg(0)
		turn := turnOf(s.Arg(0))
		turn.Erasure = &messages.Erasure{Sends: []*messages.ErasedSend{awaited}}
		f.commit(&messages.Entry{Turns: []*messages.Turn{turn}})
	case "receipts":
		f.endTopicTurns(s.Arg(0))
	case "turn":
		turn := turnOf(s.Arg(0))
		turn.Method = s.Arg(1)
		if from := s.Arg(2); from != "" {
			turn.Cause.Cause = &messages.Cause_Delivery{Delivery: &messages.Delivery{FromKind: "toy", FromKey: from}}
		}
		f.TopicCommitted(turn)
		f.env.Wake()
	case "retry":
		f.operate(messages.FailingAction_FAILING_ACTION_RETRY)
	case "discard":
		f.operate(messages.FailingAction_FAILING_ACTION_DISCARD)
	case "show":
		f.show(s)
	default:
		if s.Arg(0) == "" {
			f.answer(0, len(f.attempts), s.Verb)
			return
		}
		i := slices.IndexFunc(f.attempts, func(a attemptInFlight) bool { return a.name == s.Arg(0) })
		if i < 0 {
			f.t.Fatalf("%s is not in flight", s.Arg(0))
		}
		f.answer(i, i+1, s.Verb)
	}
}

func (f *fixture) set(name string, n int) {
	switch name {
	case "level":
		f.table.Level = uint32(n)
	case "others":
		f.otherSends.Set(&f.env.Sends, n)
	case "redeliveries":
		f.otherFailures.Set(&f.env.Redeliveries, n)
	default:
		field := reflect.ValueOf(&f.env.Cfg.Limits).Elem().FieldByName(name)
		field.Set(reflect.ValueOf(n).Convert(field.Type()))
	}
	if name == "SendWindow" { // a real node's limits never change
		for st := range f.allStreams {
			f.wakeSoon(st)
		}
	}
}

func actorOf(name string) actors.ActorID {
	if strings.HasPrefix(name, "news") {
		return actors.ActorID{Kind: protocol.TopicKind, Key: name}
	}
	return actors.ActorID{Kind: "toy", Key: name}
}

func partitionOf(_, key string) uint64 {
	_, text, _ := strings.Cut(key, "@")
	n, _ := strconv.ParseUint(text, 10, 64)
	return max(n, 1)
}

func offsetOf(name string) uint32 { return uint32(partitionOf("", name) - 1) }

func tagOf(name string) uint32 {
	if name == "anyone" {
		return anySender
	}
	return SenderTag(actorOf(name))
}

func turnOf(name string) *messages.Turn {
	timer := &messages.Cause{Cause: &messages.Cause_Fired{Fired: &messages.Fired{}}}
	return &messages.Turn{Kind: actorOf(name).Kind, Key: name, Offset: offsetOf(name), Cause: timer}
}

func (f *fixture) send(s testkit.Step) {
	e := &messages.Entry{}
	level := f.table.GetLevel()
	f.table.Level = 0 // so the numbers start at 1; numbers_test.go covers their gaps
	for i := range s.Int("count", 1) {
		numbered := func(name string) string { return strings.ReplaceAll(name, "*", strconv.Itoa(i+1)) }
		turn := turnOf(numbered(s.Arg(0)))
		if s.Arg(2) == "of-call" {
			turn.Cause = nil
		}
		turn.Sends = []*messages.Send{newSend(s, numbered(s.Arg(1)), numbered(cmp.Or(s.Options["method"], "Do")))}
		f.Number(turn.GetOffset(), turn.GetSends())
		e.Turns = append(e.Turns, turn)
	}
	f.table.Level = level
	f.commit(e)
}

// newSend takes the options bytes, and those of a topic's header: message, left and discard.
func newSend(s testkit.Step, to, method string) *messages.Send {
	send := &messages.Send{
		Kind: actorOf(to).Kind, Key: to, Method: method, Payload: make([]byte, s.Int("bytes", 0)),
		ReplyTo: "Done", Trace: &messages.TraceContext{Hops: 1}, Rejection: &messages.Rejection{Message: "no"},
	}
	if n := s.Int("message", 0); n > 0 {
		h := protocol.TopicHeader{Number: uint64(n), Left: uint64(s.Int("left", 0)), DiscardUntil: uint64(s.Int("discard", 0))}
		send.CorrelationId = h.Encode()
		send.IfRejected = &messages.Compensation{}
	}
	switch s.Arg(2) {
	case "compensated":
		send.IfRejected = &messages.Compensation{Payload: send.GetPayload()}
	case "probe":
		send.Method = protocol.ProbeMethod
	case "departure":
		send.CorrelationId = protocol.DeparturePrefix
	case "to-partition":
		send.Kind = actors.SubscriptionKind
	}
	return send
}

func (f *fixture) damage(s *messages.Send, how string) {
	key := rows.SendKey(f.state.Partitions()[0].Space, s.GetPartition(), s.GetSequence())
	switch how {
	case "missing":
		f.store.Edit(rows.Op{Kind: rows.Delete, Key: key})
	case "garbled":
		f.store.Edit(rows.Op{Kind: rows.Put, Key: key, Value: []byte{0xff}})
	case "repaired":
		f.store.Edit(rows.PutMessage(key, s))
	default:
		f.store.Corrupt(key)
	}
}

func (f *fixture) operate(action messages.FailingAction) {
	ask := &messages.Question_Failing{Failing: &messages.AskFailing{Action: action, Limit: 1000}}
	f.failing.Operate(&call.Request{Call: &messages.Call{Question: &messages.Question{Question: ask}}})
}

// show prints what the outbox reports to its master. Some reports take an actor, a send, or an age in ticks.
// "ready" counts the streams that a further tick visits.
func (f *fixture) show(s testkit.Step) {
	id := actorOf(s.Arg(1))
	switch s.Arg(0) {
	case "failing":
		f.operate(messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED)
	case "reported":
		f.event("%d", len(slices.Collect(f.failing.Reported)))
	case "mark":
		send := f.sent[s.Arg(1)]
		f.event("%d", f.stream(streamID{offsetOf(send.GetFromKey()), send.GetPartition()}).done+1)
	case "warnings":
		f.event("%d", f.warnings)
	case "credit":
		f.event("%d bytes of %d streams", f.env.SendsOnCredit.Load(), f.env.StreamsOnCredit.Load())
	case "ready":
		f.env.Tick++
		f.Tick()
		f.event("%d of %d", f.ready.len(), f.streamCount)
		f.env.Wake()
	case "idle":
		f.event("%t", f.Idle())
	case "overdue":
		f.event("%t", f.Overdue())
	case "congested":
		f.event("%t, by %s %t", f.Congested(), id.Key, f.CongestedBy(id))
	case "waiting":
		figures := []*messages.PartitionFigures{{}, {}}
		f.CountByPartition(figures)
		f.event("%d of %d+%d", f.Waiting(id), figures[0].GetSendsWaiting(), figures[1].GetSendsWaiting())
	case "bytes":
		f.event("sends %d, redeliveries %d", f.env.Sends.Load(), f.env.Redeliveries.Load())
	case "memory":
		for offset := range uint32(f.state.Count()) {
			f.EachStored(offset, func(s *messages.Send) { f.event("%s%s", nameOf(s), unlessZero(" with %d bytes", payloadBytes(s))) })
		}
		slices.Sort(f.events)
	case "tails":
		defer f.noteFailure()
		f.event("%v", maps.Collect(f.NewestInTails(offsetOf(id.Key), id)))
		for range f.NewestInTails(offsetOf(id.Key), id) {
			break // an iterator that continues would panic
		}
	case "older":
		f.event("%v", f.QueuedBefore(f.env.Tick-uint64(s.Number(1))))
	case "pending":
		pending := f.PendingOf(f.state.Partitions()[offsetOf(id.Key)], id)
		f.event("total %d", pending.GetTotal())
		for _, p := range pending.GetSends() {
			f.requireSent(id.String(), p.GetKind(), p.GetKey(), p.GetMethod())
			age := time.Duration(f.env.Cfg.Clock() - p.GetSince())
			f.event("%s for %v tried %d%s", p.GetKey(), age, p.GetAttempts(), unlessZero(" %s", firstWords(p.GetReason())))
		}
	default:
		f.t.Fatalf("cannot show %q", s.Arg(0))
	}
}

func unlessZero[V comparable](format string, v V) string {
	var zero V
	if v == zero {
		return ""
	}
	return fmt.Sprintf(format, v)
}

// firstWords shortens a reason.
func firstWords(reason string) string {
	switch reason {
	case protocol.TakenBackForPause:
		return "for a pause"
	case protocol.DiscardedWithLag:
		return "discarded with its lag"
	}
	words := strings.Fields(reason)
	return strings.Join(words[:min(len(words), 4)], " ")
}
