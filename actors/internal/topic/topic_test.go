package topic

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var rewrite = flag.Bool("rewrite", false, "write the actual events into the scenarios")

// TestTopic steps through the turns of one topic. Regenerate its scenarios with -rewrite, and review the difference.
//
// The event "a gets 2-4" is a batch. With count=N, a step is repeated, and a * in its actor or ID stands for 1 to N.
//
//	subscribe, unsubscribe ACTOR  with id=N, kind=KIND and method=NAME
//	publish ACTOR                 with bytes=N, hops=N of its trace, and delay=NANOSECONDS since its publisher's turn
//	ack ACTOR                     answer the last send of its newest batch; batch=N, message=N and left=N change the header
//	reject ACTOR WHY              reject that send; see rejections
//	receipts, retries ACTOR       pass that header as the outbox does, for all count=N in one turn
//	erase ACTOR N                 erase the messages that it has published before message N
//	timer, retry-all, reconcile   start a pass over the subscribers
//	next                          deliver the topic's oldest send to itself
//	wait DURATION, level N        change the time or the feature level
//	show WHAT                     see topicFixture.show
//
// After each step, the counts in the state must match the subscribers.
func TestTopic(t *testing.T) {
	testkit.RunSteps(t, "testdata/topic.txt", *rewrite, func(t *testing.T) func(testkit.Step) []string {
		f := &topicFixture{actorFixture: activate(t, Behavior(), kind), last: map[string]*messages.Send{}}
		return func(s testkit.Step) []string {
			f.events = nil
			f.step(s)
			f.checkCounts()
			return f.events
		}
	})
}

// actorFixture runs the turns of one actor.
type actorFixture struct {
	t        *testing.T
	behavior *actors.Behavior
	live     *actors.Activation
	host     *library.Host
	level    uint32
	now      time.Time
	events   []string
}

var start = time.Unix(1e9, 0)

func activate(t *testing.T, b *actors.Behavior, kind string) *actorFixture {
	live, err := b.Activate(actors.ActorID{Kind: kind, Key: "self"}, actors.Stored{}, nil)
	f := &actorFixture{t: t, behavior: b, live: live, level: 6, now: start}
	f.must(err)
	f.host = &library.Host{Level: func() uint32 { return f.level }}
	live.SetHost(f.host)
	return f
}

func (f *actorFixture) must(err error) {
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *actorFixture) event(format string, args ...any) {
	f.events = append(f.events, fmt.Sprintf(format, args...))
}

func (f *actorFixture) duration(text string) time.Duration {
	d, err := time.ParseDuration(cmp.Or(text, "0"))
	f.must(err)
	return d
}

// run runs a command or a query. A nil request leaves in.Payload as it is.
func (f *actorFixture) run(method string, request proto.Message, in actors.Input) (actors.Effects, error) {
	in.Method, _ = f.behavior.Method(method)
	in.Now = f.now
	if request != nil {
		in.Payload, _ = proto.Marshal(request)
	}
	if in.Method.Query {
		return f.live.Query(in)
	}
	return f.live.Command(in)
}

func (f *actorFixture) commonStep(s testkit.Step) {
	switch s.Verb {
	case "wait":
		f.now = f.now.Add(f.duration(s.Arg(0)))
	case "level":
		f.level = uint32(s.Number(0))
	default:
		f.t.Fatalf("unknown step %q", s.Verb)
	}
}

// namesOf returns the first argument of a step, once for each repetition.
func namesOf(s testkit.Step) (names []string) {
	for i := range s.Int("count", 1) {
		names = append(names, strings.ReplaceAll(s.Arg(0), "*", strconv.Itoa(i+1)))
	}
	return names
}

type topicFixture struct {
	*actorFixture
	state messages.TopicState
	// rows has the values of both buckets. written counts the rows that the last turn has changed.
	rows    map[string]map[string][]byte
	written int
	// last is the newest message to each subscriber.
	last   map[string]*messages.Send
	toSelf []*messages.Send
}

var rejections = map[string]*messages.Rejection{
	"by-handler": {Code: "no", Message: protocol.TakenBackForPause}, // a handler may use any text
	"taken-back": {Code: protocol.TakenBack},
	"for-pause":  {Code: protocol.TakenBack, Message: protocol.TakenBackForPause},
	"with-lag":   {Code: "failed", Message: protocol.DiscardedWithLag},
}

func (f *topicFixture) step(s testkit.Step) {
	switch s.Verb {
	case "subscribe", "unsubscribe", "publish", "ack", "reject":
		countsIDs := s.Options["id"] == "*"
		for i, name := range namesOf(s) {
			if countsIDs {
				s.Options["id"] = strconv.Itoa(i + 1)
			}
			f.sendFrom(name, s)
		}
	case "receipts", "retries":
		var list []*messages.TopicReceipts_Receipt
		for _, name := range namesOf(s) {
			list = append(list, &messages.TopicReceipts_Receipt{Kind: "toy", Key: name, CorrelationId: f.header(name, s)})
		}
		request := &messages.TopicReceipts{Receipts: list}
		if s.Verb == "retries" {
			request = &messages.TopicReceipts{Retries: list}
		}
		f.turn(protocol.TopicReceipts, request, actors.Input{})
	case "retry-all":
		f.turn(protocol.TopicReceipts, &messages.TopicReceipts{RetryAll: true}, actors.Input{})
	case "erase":
		request := &messages.TopicErasure{Publisher: protocol.ActorHash("toy", s.Arg(0)), Send: uint64(s.Number(1))}
		f.turn(erase.Name(), request, actors.Input{})
	case "timer":
		f.turn(probe.Name(), nil, actors.Input{})
	case "reconcile":
		f.turn(protocol.TopicReconcile, nil, actors.Input{})
	case "next":
		if len(f.toSelf) == 0 {
			f.t.Fatal("the topic has sent nothing to itself")
		}
		send := f.toSelf[0]
		f.toSelf = f.toSelf[1:]
		f.turn(send.GetMethod(), nil, actors.Input{Payload: send.GetPayload()})
	case "show":
		f.show(s)
	default:
		f.commonStep(s)
	}
}

func (f *topicFixture) sendFrom(name string, s testkit.Step) {
	in := actors.Input{From: actors.ActorID{Kind: cmp.Or(s.Options["kind"], "toy"), Key: name}, CorrelationID: f.header(name, s)}
	relation := &messages.Relation{Id: uint32(s.Int("id", 1)), Method: cmp.Or(s.Options["method"], "Hear")}
	switch s.Verb {
	case "subscribe":
		f.turn(protocol.TopicSubscribe, relation, in)
	case "unsubscribe":
		f.turn(protocol.TopicUnsubscribe, relation, in)
	case "ack":
		f.turn(protocol.TopicAcknowledge, nil, in)
	case "reject":
		in.Failure = rejections[s.Arg(1)]
		f.turn(f.last[name].GetIfRejected().GetMethod(), nil, in)
	case "publish":
		m := &messages.TopicMessage{Payload: make([]byte, s.Int("bytes", 0))}
		if delay := s.Int("delay", 0); delay != 0 {
			m.Published = f.now.UnixNano() - int64(delay)
		}
		if hops := s.Int("hops", 0); hops != 0 {
			in.Span = tracedSpan{hops: uint32(hops)}
		}
		f.host.Request.SendNumber = f.state.GetNewest() + 1
		f.turn(protocol.TopicPublish, m, in)
	}
}

type tracedSpan struct {
	actors.TraceSpan
	hops uint32
}

func (s tracedSpan) Context() *messages.TraceContext { return &messages.TraceContext{Hops: s.hops} }

func (f *topicFixture) header(name string, s testkit.Step) string {
	h := protocol.ParseTopicHeader(f.last[name].GetCorrelationId())
	h.Batch = uint64(s.Int("batch", int(h.Batch)))
	h.Number = uint64(s.Int("message", int(h.Number)))
	h.Left = uint64(s.Int("left", 0))
	return h.Encode()
}

func (f *topicFixture) turn(method string, request proto.Message, in actors.Input) {
	e, err := f.run(method, request, in)
	f.must(err)
	if e.Changed || e.Deleted {
		f.must(proto.Unmarshal(e.State, &f.state))
	}
	if f.rows == nil || e.Deleted {
		f.rows = map[string]map[string][]byte{protocol.SubscribersBucket: {}, protocol.MessagesBucket: {}}
	}
	if e.Deleted {
		f.event("deleted")
		return
	}
	f.written = len(e.Buckets)
	for _, w := range e.Buckets {
		f.rows[w.GetBucket()][string(w.GetKey())] = w.GetValue()
		if w.GetDeleted() {
			delete(f.rows[w.GetBucket()], string(w.GetKey()))
		}
	}
	for sends := e.Sends; len(sends) > 0; {
		n := 1 + protocol.ParseTopicHeader(sends[0].GetCorrelationId()).Left
		f.takeBatch(sends[:n])
		sends = sends[n:]
	}
	for _, c := range e.Timers {
		f.event("timer in %v", time.Unix(0, c.GetTimer().GetDue()).Sub(f.now))
	}
}

// takeBatch takes the messages of a batch, or one other send.
func (f *topicFixture) takeBatch(sends []*messages.Send) {
	to := sends[0].GetKey()
	first := protocol.ParseTopicHeader(sends[0].GetCorrelationId())
	switch {
	case sends[0].GetKind() == kind && to == "self":
		f.toSelf = append(f.toSelf, sends[0])
		f.event("%s follows", sends[0].GetMethod())
		return
	case sends[0].GetMethod() == protocol.ProbeMethod:
		f.event("probe %s %d.%d", to, first.Relation, first.Batch)
		return
	}
	text := fmt.Sprint(to, " gets ", first.Number)
	previous := uint64(0)
	for i, s := range sends {
		h := protocol.ParseTopicHeader(s.GetCorrelationId())
		if s.GetKey() != to || h.Previous != previous || h.Left != uint64(len(sends)-1-i) {
			f.t.Fatalf("send %d of the batch for %s is {%v}", i, to, s)
		}
		previous, f.last[to] = h.Number, s
	}
	if len(sends) > 1 {
		text += fmt.Sprint("-", previous)
	}
	if missing := int(previous-first.Number) + 1 - len(sends); missing > 0 {
		text += fmt.Sprintf(" with %d missing", missing)
	}
	f.event("%s", text)
}

func (f *topicFixture) subscribersIn(key string) []*messages.TopicSubscriber {
	b := &messages.TopicBlock{}
	f.must(proto.Unmarshal(f.rows[protocol.SubscribersBucket][key], b))
	return b.GetSubscribers()
}

func (f *topicFixture) checkCounts() {
	want := proto.CloneOf(&f.state)
	want.Subscribers, want.Current = 0, 0
	want.Busy, want.BeforeMark = 0, 0
	for key := range f.rows[protocol.SubscribersBucket] {
		for _, s := range f.subscribersIn(key) {
			want.Subscribers++
			want.Handled = min(want.GetHandled(), s.GetHandled())
			want.Fastest = max(want.GetFastest(), s.GetHandled())
			if s.GetHandled() == want.GetNewest() {
				want.Current++
			}
			if s.GetHandled() < want.GetMark() {
				want.BeforeMark++
			}
			if s.BatchEnd != nil {
				want.Busy++
			}
		}
	}
	if !proto.Equal(&f.state, want) {
		f.t.Fatalf("after %v, the state is {%v}, want {%v}", f.events, &f.state, want)
	}
}

// show prints rows, the last send to an actor, or the answer to a query.
func (f *topicFixture) show(s testkit.Step) {
	switch s.Arg(0) {
	case "stored":
		for _, key := range slices.Sorted(maps.Keys(f.rows[protocol.MessagesBucket])) {
			f.event("%d", actors.KeyNumber(key))
		}
	case "blocks":
		for _, key := range slices.Sorted(maps.Keys(f.rows[protocol.SubscribersBucket])) {
			f.event("%s has %d", key, len(f.subscribersIn(key)))
		}
	case "written":
		f.event("%d", f.written)
	case "send":
		send := f.last[s.Arg(1)]
		f.event("%s, header %s, %d bytes, %d hops",
			send.GetMethod(), send.GetCorrelationId(), len(send.GetPayload()), send.GetTrace().GetHops())
	case "room":
		e, err := f.run(protocol.TopicRoom, nil, actors.Input{})
		f.must(err)
		f.event("%s", cmp.Or(e.Rejection.GetCode(), "yes"))
	case "lags", "state":
		e, err := f.run(protocol.TopicLags, &messages.TopicPage{From: []byte(s.Arg(1)), Empty: s.Arg(0) == "state"}, actors.Input{})
		reply := &messages.TopicLags{}
		f.must(cmp.Or(err, proto.Unmarshal(e.Reply, reply)))
		f.event("newest %d", reply.GetState().GetNewest())
		for _, l := range reply.GetSubscribers() {
			if l.GetMethod() != "Hear" {
				f.t.Errorf("the list has {%v}, without the subscriber's command", l)
			}
			f.event("%s by %d for %v", l.GetActor(), l.GetLag(), time.Duration(l.GetAge()))
		}
		if reply.Next != nil {
			f.event("more from %s", reply.GetNext())
		}
	default:
		f.t.Fatalf("cannot show %q", s.Arg(0))
	}
}

func TestLargeTopicsHaveSmallerBatches(t *testing.T) {
	read := map[uint64]*messages.TopicMessage{}
	for n := range uint64(100) {
		read[n] = &messages.TopicMessage{}
	}
	for subscribers, want := range map[uint64]uint64{4096: 32, 4097: 31, 1 << 20: 1} {
		tx := &actors.Tx[*messages.TopicState]{State: &messages.TopicState{Subscribers: subscribers, Newest: 99}}
		if _, got := (&turn{Tx: tx, read: read}).nextBatch(&messages.TopicSubscriber{}); got != want {
			t.Errorf("with %d subscribers, a batch has %d messages, want %d", subscribers, got, want)
		}
	}
}

func TestEmptyBlocksCountTowardAPage(t *testing.T) {
	var next []byte
	b := actors.Define(kind, actors.MaxEffects(actors.TurnBytesMax), on(probe, func(tx *turn, _ *messages.TopicPage) {
		for i := range pageRows + 1 {
			blocks.Put(tx, fmt.Sprintf("%04d", i), &messages.TopicBlock{Overflowed: true})
		}
		next = tx.changePage(nil, func() bool { return false }, nil)
	}))
	if _, err := activate(t, b, kind).run(probe.Name(), nil, actors.Input{}); err != nil || string(next) != "1000" {
		t.Errorf("the next page starts at %q, with the error %v", next, err)
	}
}
