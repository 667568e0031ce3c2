package outbox

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// fixture is an outbox with real rows. The test plays its master and all receivers.
type fixture struct {
	*Outbox
	t     *testing.T
	store *memstore.Store
	table *messages.Table
	// sent has the committed sends by name, and open those that no receiver has ended.
	sent, open map[string]*messages.Send
	attempts   []attemptInFlight
	topicTurns []func(*messages.Reply)
	// erased maps the tags of erased actors to their names.
	erased                    map[uint32]string
	otherSends, otherFailures shared.Usage
	// checkAttempt, if set, sees each attempt.
	checkAttempt func(*messages.Send, *messages.Delivery)
	// warnings counts the log lines about failing work.
	warnings int
	// events are those of the current step, and began is its first tick.
	events []string
	began  uint64
}

type attemptInFlight struct {
	name string
	done func(*messages.Reply)
}

func nameOf(s *messages.Send) string { return fmt.Sprint(s.GetKey(), "#", s.GetSequence()) }

func newFixture(t *testing.T, system *actor.ActorSystem) *fixture {
	f := &fixture{
		t: t, store: memstore.New(), table: &messages.Table{Level: ring.Level6},
		sent: map[string]*messages.Send{}, open: map[string]*messages.Send{}, erased: map[uint32]string{},
	}
	env := shared.NewEnv(shared.NewNode(shared.Config{
		System: system, Loop: loop.New(), Store: f.store, PartitionOf: partitionOf, Submit: f.submit,
		Logger: slog.New(slog.NewTextHandler(f, nil)),
		Table:  func() *messages.Table { return f.table },
		Clock:  func() int64 { return int64(f.env.Tick) * int64(f.env.Cfg.Limits.Tick) },
	}), 1, 1)
	env.Tick = 999 // the tenth tick checks erasures
	env.PID = system.Root.Spawn(actor.PropsFromFunc(f.receive, call.OnLoop(env.Cfg.Loop)))
	f.Outbox = &Outbox{env: env, state: apply.New(env, &apply.Buffers{})}
	f.state.Reset(&messages.AppliedRow{Generation: 1, Others: [][]byte{nil}})
	f.load()
	return f
}

func (f *fixture) event(format string, args ...any) {
	f.events = append(f.events, unlessZero("+%d ", f.env.Tick-f.began)+fmt.Sprintf(format, args...))
}

// Write takes the node's log.
func (f *fixture) Write(line []byte) (int, error) {
	if _, rest, found := strings.Cut(string(line), " command="); found {
		f.event("warning about %s", strings.Fields(rest)[0])
	}
	if strings.Contains(string(line), "failing'") {
		f.warnings++
	}
	return len(line), nil
}

func (f *fixture) must(err error) {
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) load() {
	f.Outbox = New(f.env, f.state, failing.NewList(f.env, f.state, f.answerOperator))
	if f.Load() != nil {
		f.event("cannot load")
	}
	f.env.Wake()
}

// noteFailure recovers from the panic that restarts a replica.
func (f *fixture) noteFailure() {
	switch p := recover(); {
	case strings.Contains(fmt.Sprint(p), "read undelivered sends"):
		f.event("the replica fails")
	case p != nil:
		f.t.Errorf("panic: %v", p)
	}
}

func (f *fixture) receive(ctx actor.Context) {
	defer f.noteFailure()
	switch m := ctx.Message().(type) {
	case *shared.Wakeup:
		f.env.Woken = false
		f.topics.PassReceipts(f.startTopicTurn)
		f.Pump()
	case interface{ Deliver() }:
		m.Deliver()
	}
}

func (f *fixture) settle() {
	f.env.Cfg.Loop.Drain(nil)
	f.env.Throttle.PassEnded(0)
	f.env.Scans.PassEnded()
}

func (f *fixture) tick() {
	f.env.Tick++
	f.Tick()
	f.failing.Tick(true)
	f.env.Wake()
	f.settle()
}

func (f *fixture) commit(e *messages.Entry) {
	e.Term = 1
	f.state.Applied++
	f.state.Add(1, rows.PutMessage(nil, e).Value, nil)
	for _, turn := range e.GetTurns() {
		for _, s := range turn.GetSends() {
			f.sent[nameOf(s)] = apply.SendOf(actorOf(turn.GetKey()), s)
			f.open[nameOf(s)] = s
		}
		f.Committed(turn, f.state.Applied)
	}
	f.env.Wake()
}

func (f *fixture) log() {
	e := &messages.Entry{}
	f.ReportDelivered(e)
	for _, d := range e.GetDelivered() {
		text := fmt.Sprintf("%d>%d: %d-%d", d.GetOffset()+1, d.GetPartition(), d.GetFrom(), d.GetSequence())
		if d.OnlySender != nil {
			text += " of " + f.erased[d.GetOnlySender()]
		}
		f.event("%s", text)
	}
	if len(e.GetDelivered()) > 0 {
		f.commit(e)
	}
}

// flush ends the write of rows that has begun, or makes a whole one.
func (f *fixture) flush() {
	if !f.state.Writing() {
		f.store.Edit(f.state.Build(1)...)
	}
	f.state.Written(f.state.Base.GetIndex())
	f.Written(f.state.Stored)
}

// submit takes an attempt. It must carry its whole send, and the numbers of its stream.
func (f *fixture) submit(c *messages.Call, done func(*messages.Reply)) {
	d := c.GetCause().GetDelivery()
	got := &messages.Send{
		Partition: partitionOf("", c.GetKey()), Sequence: d.GetSequence(), Kind: c.GetKind(), Key: c.GetKey(), Method: c.GetMethod(),
		Payload: c.GetPayload(), IfRejected: d.GetIfRejected(), FromKind: d.GetFromKind(), FromKey: d.GetFromKey(),
		ReplyTo: d.GetReplyTo(), CorrelationId: d.GetCorrelationId(), Trace: c.GetTrace(), Rejection: d.GetRejection(),
	}
	name := nameOf(got)
	source := partitionOf("", d.GetFromKey())
	lowWater := f.stream(streamID{offsetOf(d.GetFromKey()), got.GetPartition()}).done + 1
	id := &messages.RequestID{Client: rows.SendSession(source), Sequence: d.GetSequence(), LowWater: lowWater}
	if !proto.Equal(c.GetRequest(), id) || d.GetLowWater() != lowWater || d.GetSource() != source {
		f.t.Errorf("%s has the wrong numbers: %v", name, c)
	}
	if !proto.Equal(got, f.sent[name]) && d.GetGiveUp() != failing.Discarded {
		f.t.Errorf("%s arrives as {%v}, want {%v}", name, got, f.sent[name])
	}
	if f.checkAttempt != nil {
		f.checkAttempt(got, d)
	}
	f.event("%s%s%s", name, unlessZero(" after %d", d.GetAfter()), unlessZero(" gives up (%s)", firstWords(d.GetGiveUp())))
	f.attempts = append(f.attempts, attemptInFlight{name, done})
}

// answer ends a range of the attempts.
func (f *fixture) answer(from, to int, reply string) {
	if replies[reply] == nil {
		f.t.Fatalf("unknown step or reply %q", reply)
	}
	for _, a := range f.attempts[from:to] {
		if failing.Ends(replies[reply]) || reply == "expired" {
			delete(f.open, a.name)
		}
		a.done(replies[reply])
	}
	f.attempts = slices.Delete(f.attempts, from, to)
	f.settle()
}

func (f *fixture) startTopicTurn(topic string, request *messages.TopicReceipts, done func(*messages.Reply)) {
	for _, r := range slices.Concat(request.GetReceipts(), request.GetRetries()) {
		if !f.hasSent(r.GetKind(), r.GetKey(), func(s *messages.Send) bool { return s.GetCorrelationId() == r.GetCorrelationId() }) {
			f.t.Errorf("%s learns of {%v}, which it has not sent", topic, r)
		}
	}
	if list := request.GetReceipts(); len(list) > 0 {
		f.event("%s gets the receipt of %s%s", topic, list[0].GetKey(), unlessZero(" and %d more", len(list)-1))
	}
	if list := request.GetRetries(); len(list) > 0 {
		f.event("%s retries %s%s", topic, list[0].GetKey(), unlessZero(" and %d more", len(list)-1))
	}
	if request.GetRetryAll() {
		f.event("%s retries all", topic)
	}
	f.topicTurns = append(f.topicTurns, done)
}

func (f *fixture) endTopicTurns(reply string) {
	for _, done := range f.topicTurns {
		done(replies[reply])
	}
	f.topicTurns = nil
}

func (f *fixture) answerOperator(req *call.Request, reply *messages.Reply) {
	list := &messages.FailingList{}
	f.must(proto.Unmarshal(reply.GetPayload(), list))
	if req.Call.GetQuestion().GetFailing().GetAction() != messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED {
		f.event("%d succeeded and %d discarded", list.GetSucceeded(), list.GetDiscarded())
		return
	}
	for _, w := range list.GetWork() {
		f.requireSent(w.GetName(), w.GetKind(), w.GetKey(), w.GetMethod())
		f.event("%s failed %d%s%s", w.GetKey(), w.GetAttempts(),
			unlessZero(" with %d bytes", len(w.GetPayload())), unlessZero(" ahead of %d", w.GetBehind()))
	}
}

// requireSent checks how a report names a send.
func (f *fixture) requireSent(from, kind, key, method string) {
	f.require(f.hasSent(kind, key, func(s *messages.Send) bool { return senderOf(s).String() == from && s.GetMethod() == method }),
		"a report names the actors and the method of its send")
}

func (f *fixture) hasSent(kind, key string, matches func(*messages.Send) bool) bool {
	for _, s := range f.sent {
		if s.GetKey() == key && s.GetKind() == kind && matches(s) {
			return true
		}
	}
	return false
}

func (f *fixture) require(holds bool, invariant string) {
	if !holds {
		f.t.Fatalf("after %v, this does not hold: %s", f.events, invariant)
	}
}

// checkInvariants computes each count and index again from the sends.
func (f *fixture) checkInvariants() {
	waiting, inFlightTo, last := map[actors.ActorID]int{}, map[destination]int{}, map[pair]*outgoingSend{}
	var count, streams, loaded, loans, senders, onCredit, streamsOnCredit int
	byPartition := make([]int, len(f.partitions))
	for st := range f.allStreams {
		var undelivered, inFlight, rejected, creditBytes int
		bytes := streamBytes
		for _, s := range st.sends {
			f.require(s.send.GetPartition() == st.id.to, "a send is in the stream to its partition")
			bytes += s.weight
			rejected += s.rejected
			creditBytes += s.creditBytes
			if s.inFlight {
				inFlight++
				inFlightTo[st.destinationOf(s)]++
			}
			if !s.delivered {
				undelivered++
				waiting[s.pair().from]++
				last[s.pair()] = s
			}
			f.require(!s.delivered || s.after == nil, "a delivered send keeps no other in memory")
		}
		if t := st.tail; t != nil {
			undelivered += t.count
			counted := 0
			senders += min(len(t.senders), 1) * sendersBytes
			for id, n := range t.senders {
				waiting[id] += n
				counted += n
				senders += senderBytes + len(id.Key)
			}
			f.require(len(t.unwritten) == 0 || t.unwritten[0].index > f.state.Stored, "a tail drops its written sends")
			f.require(len(t.unwritten) == 0 || f.unwritten.has(st), "a write of rows finds the unwritten sends")
			f.require(t.lacksSenders || counted == t.count, "a tail counts each send for its sender")
			f.require(slices.IsSortedFunc(t.unwritten, compareUnwritten), "a tail keeps the order of its unwritten sends")
			if rest := t.inherited; rest != nil {
				f.require(rest.ahead == t.count-f.sentAfter(st.id, rest.to), "an inheritance knows its place")
				f.require(f.uncounted.has(st), "an inheritance gets counted")
			}
		}
		if st.borrows {
			loans++
		}
		count += undelivered
		byPartition[st.id.from] += undelivered
		streams++
		onCredit += creditBytes
		streamsOnCredit += min(creditBytes, 1)
		loaded += min(len(st.sends), 1)
		f.require(st.inFlight == inFlight, "a stream counts its sends")
		f.require(st.bytes == bytes && st.rejected == rejected && st.creditBytes == creditBytes, "a stream counts its bytes")
		f.require(len(st.sends) == 0 || st.done < st.sends[0].send.GetSequence(), "the low-water mark passes no open send")
		for _, s := range st.exempt {
			f.require(slices.Contains(st.sends, s), "exempt sends are in memory")
		}
		f.require(!st.borrows || len(st.sends) <= 1, "a loan is for one send")
		for _, q := range f.queues() {
			i := slices.Index(q.streams, st)
			f.require(q.has(st) == (i >= 0) && !slices.Contains(q.streams[i+1:], st), "a stream knows its queues, and is in each once")
		}
	}
	f.wakeups.TakeDue(f.env.Tick, func(uint64, *stream) { f.require(false, "past wakeups are forgotten") })
	for offset, p := range f.partitions {
		f.require(p.undelivered == byPartition[offset], "the outbox counts by partition")
	}
	f.require(f.env.Senders.Load() == senders, "the node counts the memory of senders")
	f.require(f.env.SendsOnCredit.Load() == onCredit && f.env.StreamsOnCredit.Load() == streamsOnCredit, "the node counts the credit")
	f.require(f.count == count && f.streamCount == streams, "the outbox counts its sends and streams")
	f.require(f.loaded == loaded && f.loans == loans, "the outbox counts the streams with memory")
	f.require(maps.Equal(f.waiting, waiting) && maps.Equal(f.inFlightTo, inFlightTo), "the outbox counts by actor")
	// The reply to a later send may have overtaken that to a send which its receiver has ended.
	maps.DeleteFunc(last, func(p pair, s *outgoingSend) bool { return f.last[p] == nil && f.open[nameOf(s.send)] == nil })
	f.require(maps.Equal(f.last, last), "last has the newest send of each pair")
	f.require(len(f.topics.checks) == len(f.topics.redeliveries), "each redelivery has a check")
	for _, s := range f.unstored {
		f.require(s.index > f.state.Stored, "an unstored send has no row")
	}
	for _, k := range f.topics.redeliveries {
		f.require(f.topics.checks[k.index] == k, "a redelivery knows its place")
	}
}

// sentAfter counts the committed sends of a stream after a number.
func (f *fixture) sentAfter(id streamID, sequence uint64) (count int) {
	for _, s := range f.sent {
		if id == (streamID{offsetOf(s.GetFromKey()), s.GetPartition()}) && s.GetSequence() > sequence {
			count++
		}
	}
	return count
}

func compareUnwritten(a, b unwrittenSend) int {
	return cmp.Compare(a.send.GetSequence(), b.send.GetSequence())
}

func (f *fixture) queues() []*streamQueue {
	return []*streamQueue{&f.ready, &f.throttled, &f.loanQueue, &f.roomQueue, &f.unreported, &f.unwritten, &f.uncounted}
}

// drain lets all attempts succeed, and checks that nothing is lost or left.
func (f *fixture) drain() {
	if f.t.Failed() {
		return
	}
	f.env.Throttle = shared.NewNode(shared.Config{}).Throttle
	for start := f.env.Tick; !f.Idle() || len(f.pausedReceivers) > 0; f.log() {
		f.require(f.env.Tick < start+10_000, "the outbox becomes idle")
		f.events = nil
		f.answer(0, len(f.attempts), "ok")
		f.endTopicTurns("ok")
		f.tick()
	}
	f.flush()
	f.tick()
	f.checkInvariants()
	f.events = nil
	f.operate(messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED)
	f.must(f.Load())
	f.require(len(f.open) == 0, "all sends have arrived")
	f.require(len(f.events)+f.streamCount == 0, "no failure, stream or row is left")
	f.require(len(f.unstored)+f.ready.len() == 0 && f.reread == 0, "no work is left")
	f.require(f.roomQueue.len() == 0, "no stream waits for memory")
	f.set("others", 0)
	f.set("redeliveries", 0)
	f.require(f.env.Sends.Load() == len(f.numbers)*numbersBytes && f.env.Redeliveries.Load() == 0, "only the numbers take memory")
}
