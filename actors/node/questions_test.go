package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	note  = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("diary", "Note")
	tally = actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("diary", "Tally")
	burst = actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("diary", "Burst")
	pages = actors.NewBucket[*counterpb.Count]("pages")
)

// diary is a behavior with a bucket and events. A note increments the state, adds a page
// to the bucket and emits an event. Tally fails if state and bucket are not consistent.
func diary() *actors.Behavior {
	return actors.Define("diary",
		actors.On(note, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			if m.GetDelta() < 0 {
				return nil, actors.Reject("negative", "the number must not be negative")
			}
			tx.State.Value++
			n := &counterpb.Count{Value: tx.State.GetValue()}
			pages.Put(tx, actors.OrderedKey(uint64(n.GetValue())), n)
			tx.Emit(n)
			return n, nil
		}),
		actors.Read(burst, func(actors.View[*counterpb.Counter], *counterpb.GetRequest) (*counterpb.Count, error) {
			panic("burst")
		}),
		actors.Read(tally, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			n := int64(0)
			for range pages.All(v) {
				n++
			}
			if n != v.State.GetValue() {
				return nil, fmt.Errorf("%d pages and %d notes", n, v.State.GetValue())
			}
			return &counterpb.Count{Value: n}, nil
		}))
}

// submit makes a call and returns its future reply.
func (w *world) submit(at string, c *messages.Call) *reply {
	w.t.Helper()
	r := &reply{}
	w.nodes[at].node.Submit(c, func(m *messages.Reply) {
		if r.Reply != nil {
			w.t.Errorf("two replies: %v and %v", r.Reply, m)
		}
		r.Reply = m
	})
	return r
}

// reply is a reply, or nil until it arrives.
type reply struct{ *messages.Reply }

// await waits for a reply.
func (w *world) await(r *reply) *messages.Reply {
	w.t.Helper()
	w.settle()
	w.until("a reply", func() bool { return r.Reply != nil })
	return r.Reply
}

func (w *world) ask(at string, partition uint64, q *messages.Question) *reply {
	w.t.Helper()
	return w.submit(at, &messages.Call{Id: 1, Partition: partition, Question: q})
}

// answer waits for the answer to a question.
func answer[M proto.Message](w *world, r *reply, into M) M {
	w.t.Helper()
	m := w.await(r)
	if m.GetCode() != messages.Code_CODE_OK {
		w.t.Fatalf("the answer is %v", m)
	}
	if err := proto.Unmarshal(m.GetPayload(), into); err != nil {
		w.t.Fatal(err)
	}
	return into
}

func noteCall(key string, id *messages.RequestID) *messages.Call {
	return &messages.Call{Id: 1, Kind: "diary", Key: key, Method: "Note", Request: id}
}

func (w *world) note(at, key string) {
	w.t.Helper()
	if r := w.await(w.submit(at, noteCall(key, nil))); r.GetCode() != messages.Code_CODE_OK {
		w.t.Fatalf("a note was answered %v", r)
	}
}

func (w *world) partition(key string) uint64 { return ring.Partition("diary", key, w.parts) }

func (w *world) masterOf(p uint64) string {
	for _, id := range w.order {
		if !w.nodes[id].down {
			return w.nodes[id].node.Route().GetMasters()[p]
		}
	}
	return ""
}

func listOf(prefix string) *messages.Question {
	return &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "diary", Prefix: prefix}}}
}

func readOf(key string) *messages.Question {
	return &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "diary", Key: key}}}
}

func watchOf(ask *messages.WatchEvents) *messages.Question {
	ask.Kind = "diary"
	return &messages.Question{Question: &messages.Question_Watch{Watch: ask}}
}

func outcomeOf(id *messages.RequestID) *messages.Question {
	return &messages.Question{Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: id}}}
}

// everywhere asks every partition and merges the answers.
func (w *world) everywhere(at string) (keys []string) {
	w.t.Helper()
	for p := uint64(1); p <= uint64(w.parts); p++ {
		list := answer(w, w.ask(at, p, listOf("")), &messages.ActorList{})
		for _, a := range list.GetActors() {
			keys = append(keys, a.GetKey())
		}
	}
	slices.Sort(keys)
	return keys
}

// assembled is a cluster with settled masterships.
func assembled(t *testing.T, limits replica.Limits) *world {
	t.Helper()
	w := newWorld(t, 3, limits)
	w.settled()
	return w
}

// settled waits until no mastership has moved for ten seconds.
func (w *world) settled() {
	w.t.Helper()
	var masters []string
	quiet := 0
	w.until("masterships to settle", func() bool {
		now := w.nodes["N1"].node.Route().GetMasters()
		quiet++
		if !w.mastered() || !slices.Equal(now, masters) {
			masters, quiet = now, 0
		}
		return quiet > 200
	})
}

// TestDirectory lists and reads actors before and after their rows are written.
func TestDirectory(t *testing.T) {
	for _, every := range []uint64{1, 1000000} {
		t.Run(fmt.Sprintf("rows written every %d ticks", every), func(t *testing.T) {
			w := assembled(t, replica.Limits{FlushTicks: every})
			var want []string
			for i := range 20 {
				key := fmt.Sprintf("k%02d", i)
				want = append(want, key)
				w.note(w.order[i%3], key)
				if got := w.everywhere(w.order[(i+1)%3]); !slices.Equal(got, want) {
					t.Fatalf("the list is %v, want %v", got, want)
				}
			}
			w.note("N1", "k03")
			state := answer(w, w.ask("N2", w.partition("k03"), readOf("k03")), &messages.ActorState{})
			if state.GetVersion() != 2 || len(state.GetBuckets()) != 1 || state.GetBuckets()[0].GetEntries() != 2 {
				t.Errorf("k03 is %v", state)
			}
			for _, key := range []string{"k03", "k07"} {
				if r := w.await(w.submit("N3", &messages.Call{
					Id: 1, Kind: "diary", Key: key, Delete: true,
				})); r.GetCode() != messages.Code_CODE_OK {
					t.Fatalf("delete: %v", r)
				}
				want = slices.DeleteFunc(want, func(k string) bool { return k == key })
				if got := w.everywhere("N1"); !slices.Equal(got, want) {
					t.Errorf("after a delete the list is %v, want %v", got, want)
				}
				if r := w.await(w.ask("N1", w.partition(key), readOf(key))); r.GetCode() != messages.Code_CODE_NOT_FOUND {
					t.Errorf("%s was deleted, but reading it returned %v", key, r)
				}
			}
			w.note("N2", "k03")
			if state := answer(w, w.ask("N2", w.partition("k03"), readOf("k03")), &messages.ActorState{}); state.GetVersion() != 1 ||
				state.GetBuckets()[0].GetEntries() != 1 {
				t.Errorf("k03 was recreated as %v", state)
			}
		})
	}
}

func TestInvalidQuestions(t *testing.T) {
	w := assembled(t, replica.Limits{})
	for name, c := range map[string]*messages.Call{
		"no such partition": {Partition: 5, Question: listOf("")},
		"an actor too":      {Partition: 1, Kind: "diary", Key: "a", Question: listOf("")},
		"empty":             {Partition: 1, Question: &messages.Question{}},
		"no kind": {
			Partition: 1, Question: &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{}}},
		},
		"a zero byte":           {Partition: 1, Question: listOf("a\x00")},
		"no key":                {Partition: 1, Question: readOf("")},
		"outcome of no request": {Partition: 1, Question: outcomeOf(nil)},
		"outcome of a stream":   {Partition: 1, Question: outcomeOf(&messages.RequestID{Client: []byte("send00000001"), Sequence: 1})},
		"from any replica":      {Partition: 1, MaxLagMs: 1000, Question: readOf("")},
	} {
		c.Id = 1
		if r := w.await(w.submit("N2", c)); r.GetCode() != messages.Code_CODE_INVALID || r.GetMessage() == "" {
			t.Errorf("%s: %v", name, r)
		}
	}
	w.note("N1", "a") // all nodes still work
}

// watcher reads the events of a partition, one answer after the other.
type watcher struct {
	w     *world
	p     uint64
	next  *messages.EventPosition
	asked *reply
	seen  []string
}

// poll takes the answer if it has arrived, and asks again at a node.
func (v *watcher) poll(at string) {
	v.w.t.Helper()
	if v.asked != nil && v.asked.Reply != nil {
		if v.asked.GetCode() == messages.Code_CODE_OK {
			list := answer(v.w, v.asked, &messages.EventList{})
			v.next = list.GetNext()
			for _, e := range list.GetEvents() {
				n := &counterpb.Count{}
				if err := proto.Unmarshal(e.GetEvent().GetPayload(), n); err != nil {
					v.w.t.Fatal(err)
				}
				v.seen = append(v.seen, fmt.Sprintf("%s%d", e.GetEvent().GetKey(), n.GetValue()))
			}
		}
		v.asked = nil
	}
	if v.asked == nil {
		v.asked = v.w.ask(at, v.p, watchOf(&messages.WatchEvents{After: v.next, WaitMs: 10000, Limit: 3}))
		v.w.settle()
	}
}

// catchUp asks until so many events were seen and the watch waits for more.
func (v *watcher) catchUp(at string, seen int) {
	v.w.t.Helper()
	v.w.until(fmt.Sprintf("%d events", seen), func() bool {
		v.poll(at)
		return len(v.seen) >= seen && v.asked.Reply == nil
	})
}

func TestWatch(t *testing.T) {
	w := assembled(t, replica.Limits{})
	p := w.partition("a")
	// No events yet: the watch waits, and returns with the first event.
	first := w.ask("N2", p, watchOf(&messages.WatchEvents{FromNow: true, WaitMs: 5000}))
	w.settle()
	w.ticks(10)
	if first.Reply != nil {
		t.Fatalf("a watch did not wait: %v", first.Reply)
	}
	other := w.ask("N3", p, watchOf(&messages.WatchEvents{Key: "b", WaitMs: 2000}))
	before := w.now
	w.note("N1", "a")
	list := answer(w, first, &messages.EventList{})
	if len(list.GetEvents()) != 1 || w.now-before > 2*50e6 {
		t.Fatalf("%v after %d ms", list, (w.now-before)/1e6)
	}
	// Existing events are returned immediately, from the beginning.
	list = answer(w, w.ask("N1", p, watchOf(&messages.WatchEvents{WaitMs: 5000})), &messages.EventList{})
	if len(list.GetEvents()) != 1 || list.GetGap() || w.now-before > 4*50e6 {
		t.Errorf("%v after %d ms", list, (w.now-before)/1e6)
	}
	// A watch of another actor times out, or ends earlier if the mastership moves.
	empty := answer(w, other, &messages.EventList{})
	if took := w.now - before; len(empty.GetEvents()) != 0 || took > 25e8 {
		t.Errorf("%v after %d ms, want none within 2 s", empty, took/1e6)
	}
	// Rejections and failures emit no events.
	payload, _ := proto.Marshal(&counterpb.AddRequest{Delta: -1})
	w.await(w.submit("N1", &messages.Call{Id: 1, Kind: "diary", Key: "a", Method: "Note", Payload: payload}))
	// A position of another cluster's log, beyond the end of this one.
	far := &messages.EventPosition{Index: list.GetNext().GetIndex() + 1_000_000}
	all := answer(w, w.ask("N1", p, watchOf(&messages.WatchEvents{After: far, WaitMs: 5000})), &messages.EventList{})
	if !all.GetGap() || len(all.GetEvents()) != len(list.GetEvents()) {
		w.t.Errorf("beyond the end of the log: gap %v, %d events; want a gap and all %d",
			all.GetGap(), len(all.GetEvents()), len(list.GetEvents()))
	}
	again := answer(w, w.ask("N1", p, watchOf(&messages.WatchEvents{After: list.GetNext()})), &messages.EventList{})
	if len(again.GetEvents()) != 0 {
		t.Errorf("after the last event there is %v", again)
	}
}

func TestWatchesAreLimited(t *testing.T) {
	w := assembled(t, replica.Limits{Watches: 2})
	p := w.partition("a")
	var asked []*reply
	for range 3 {
		asked = append(asked, w.ask("N1", p, watchOf(&messages.WatchEvents{WaitMs: 1000})))
	}
	w.await(asked[2])
	if asked[0].Reply != nil || asked[1].Reply != nil || asked[2].GetCode() != messages.Code_CODE_OVERLOADED {
		t.Errorf("replies %v", asked)
	}
	w.await(asked[0])
	w.await(asked[1])
	if r := w.await(w.ask("N1", p, watchOf(&messages.WatchEvents{WaitMs: 50}))); r.GetCode() != messages.Code_CODE_OK {
		t.Errorf("after the others have ended: %v", r)
	}
}

// The master changes repeatedly while a watch waits and events arrive. Each event is seen
// once, in order.
func TestWatchAcrossMasters(t *testing.T) {
	w := assembled(t, replica.Limits{FlushTicks: 5})
	v := &watcher{w: w, p: w.partition("a")}
	var want []string
	for round := range 6 {
		for range 5 {
			v.poll(w.order[round%3])
			w.note(w.order[round%3], "a")
			want = append(want, fmt.Sprintf("a%d", len(want)+1))
		}
		v.catchUp(w.order[round%3], len(want))
		master := w.masterOf(v.p)
		another := func() bool { return w.masterOf(v.p) != master && w.masterOf(v.p) != "" }
		if master == w.order[round%3] {
			// The watch is at its own master, which loses the mastership.
			w.nodes[master].node.Drain(func() {})
			w.until("another master", another)
			v.poll(master)
			w.down(master)
		} else {
			w.down(master)
			w.until("another master", another)
		}
		w.note(w.masterOf(v.p), "a")
		want = append(want, fmt.Sprintf("a%d", len(want)+1))
		w.ticks(20)
		w.start(master, 3)
		w.up(master)
		v.asked = nil // that node may have lost the question
		w.until("masters everywhere", w.mastered)
	}
	v.catchUp("N1", len(want))
	if !slices.Equal(v.seen, want) {
		t.Errorf("seen %v\nwant %v", v.seen, want)
	}
}

func TestOutcome(t *testing.T) {
	w := assembled(t, replica.Limits{})
	id := func(client string, sequence uint64) *messages.RequestID {
		return &messages.RequestID{Client: []byte(strings.Repeat(client, 16)), Sequence: sequence, LowWater: 1}
	}
	p := w.partition("a")
	outcome := func(at string, id *messages.RequestID) *messages.OutcomeOf {
		t.Helper()
		return answer(w, w.ask(at, p, outcomeOf(id)), &messages.OutcomeOf{})
	}
	refused := noteCall("a", id("c", 2))
	refused.Payload, _ = proto.Marshal(&counterpb.AddRequest{Delta: -1})
	w.await(w.submit("N1", noteCall("a", id("c", 1))))
	w.await(w.submit("N1", refused))
	if out := outcome("N2", id("c", 1)); out.GetState() != messages.OutcomeState_OUTCOME_STATE_COMMITTED ||
		len(out.GetReply()) == 0 || out.GetIndex() == 0 {
		t.Errorf("committed request: %v", out)
	}
	if out := outcome("N3", id("c", 2)); out.GetState() != messages.OutcomeState_OUTCOME_STATE_REJECTED ||
		out.GetRejection().GetCode() != "negative" {
		t.Errorf("rejected request: %v", out)
	}
	// The question arrives while the request runs, and before it.
	for i, first := range []bool{true, false} {
		n := id("d", uint64(i+1))
		var ran *reply
		if first {
			ran = w.submit(w.masterOf(p), noteCall("a", n))
		}
		asked := w.ask(w.masterOf(p), p, outcomeOf(n))
		if !first {
			ran = w.submit(w.masterOf(p), noteCall("a", n))
		}
		out := answer(w, asked, &messages.OutcomeOf{})
		code := w.await(ran).GetCode()
		switch {
		case first && (code != messages.Code_CODE_OK ||
			out.GetState() != messages.OutcomeState_OUTCOME_STATE_COMMITTED || out.GetIndex() != ran.GetIndex()):
			t.Errorf("asked during the request: %v, and %v", out, ran.Reply)
		case !first && (code != messages.Code_CODE_FENCED || out.GetState() != messages.OutcomeState_OUTCOME_STATE_FENCED):
			t.Errorf("asked before the request: %v, and %v", out, ran.Reply)
		}
	}
	// A key without a sequence number, like an idempotency key.
	key := &messages.RequestID{Client: []byte("0123456789abcdefkey")}
	if out := outcome("N1", key); out.GetState() != messages.OutcomeState_OUTCOME_STATE_FENCED {
		t.Errorf("an unknown key: %v", out)
	}
	// A fence survives new masters and restarts.
	for round := range 2 {
		w.down(w.masterOf(p))
		for _, at := range w.order {
			if w.nodes[at].down {
				continue
			}
			for _, n := range []*messages.RequestID{id("d", 2), key} {
				c := noteCall("a", n)
				if r := w.await(w.submit(at, c)); r.GetCode() != messages.Code_CODE_FENCED {
					t.Errorf("round %d: a fenced request was answered %v", round, r)
				}
				if out := outcome(at, n); out.GetState() != messages.OutcomeState_OUTCOME_STATE_FENCED || out.GetIndex() == 0 {
					t.Errorf("round %d: the outcome is %v", round, out)
				}
			}
			break
		}
		for _, at := range w.order {
			w.nodes[at].disk.Crash(0)
			w.start(at, 3)
		}
		for _, at := range w.order {
			w.up(at)
		}
		w.until("masters everywhere", w.mastered)
	}
	// Exactly two notes ran, by c and d.
	if state := answer(w, w.ask("N1", p, readOf("a")), &messages.ActorState{}); state.GetVersion() != 2 {
		t.Errorf("the diary has version %d, want 2", state.GetVersion())
	}
}

// TestForgottenOutcomes asks for outcomes that are no longer known.
func TestForgottenOutcomes(t *testing.T) {
	w := assembled(t, replica.Limits{SessionTTL: 60e9, FlushTicks: 2})
	p := w.partition("a")
	client := []byte("0123456789abcdef")
	ask := func(id *messages.RequestID, age uint64) messages.OutcomeState {
		t.Helper()
		q := &messages.Question{Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: id, AgeMs: age}}}
		return answer(w, w.ask("N2", p, q), &messages.OutcomeOf{}).GetState()
	}
	if got := ask(&messages.RequestID{Client: client, Sequence: 7, LowWater: 5}, 0); got != messages.OutcomeState_OUTCOME_STATE_FORGOTTEN {
		t.Errorf("unknown session: %s", got)
	}
	for n := uint64(1); n <= 3; n++ {
		w.await(w.submit("N1", noteCall("a", &messages.RequestID{Client: client, Sequence: n, LowWater: n})))
	}
	if got := ask(&messages.RequestID{Client: client, Sequence: 2, LowWater: 2}, 0); got != messages.OutcomeState_OUTCOME_STATE_FORGOTTEN &&
		got != messages.OutcomeState_OUTCOME_STATE_COMMITTED {
		t.Errorf("reply that the client has received: %s", got)
	}
	// After sessions have expired, their remaining rows are still correct, and old
	// requests are not fenced.
	w.ticks(5)
	w.now += 61e9
	w.note("N1", "a")
	w.ticks(5)
	if got := ask(&messages.RequestID{Client: client, Sequence: 3, LowWater: 1},
		61000); got != messages.OutcomeState_OUTCOME_STATE_COMMITTED {
		t.Errorf("expired session: %s", got)
	}
	if got := ask(&messages.RequestID{Client: []byte("fedcba9876543210"), Sequence: 1, LowWater: 1},
		61000); got != messages.OutcomeState_OUTCOME_STATE_FORGOTTEN {
		t.Errorf("request older than the session retention: %s", got)
	}
	if got := ask(&messages.RequestID{Client: []byte("fedcba9876543210"), Sequence: 1, LowWater: 1},
		59000); got != messages.OutcomeState_OUTCOME_STATE_FENCED {
		t.Errorf("newer request: %s", got)
	}
}

// A master without a majority must not promise that a request will never run.
func TestFenceNeedsMajority(t *testing.T) {
	w := assembled(t, replica.Limits{})
	p := w.partition("a")
	master := w.masterOf(p)
	id := &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: 1, LowWater: 1}
	// The others are isolated when the question arrives: the master's messages are lost,
	// and its links have not noticed yet.
	for _, other := range w.order {
		w.nodes[other].down = other != master
	}
	asked := w.ask(master, p, outcomeOf(id))
	w.settle()
	w.ticks(10)
	if asked.Reply != nil && asked.GetCode() == messages.Code_CODE_OK {
		t.Fatalf("a master without a majority answered %v", asked.Reply)
	}
	for _, other := range w.order {
		w.nodes[other].down = false
	}
	w.until("an answer", func() bool { return asked.Reply != nil })
	out := answer(w, w.ask(master, p, outcomeOf(id)), &messages.OutcomeOf{})
	if out.GetState() != messages.OutcomeState_OUTCOME_STATE_FENCED {
		t.Errorf("the outcome is %v", out)
	}
	if r := w.await(w.submit("N1", noteCall("a", id))); r.GetCode() != messages.Code_CODE_FENCED {
		t.Errorf("the request was answered %v", r)
	}
}

// An injected defect breaks the fence: a fenced request runs.
func TestForgottenFence(t *testing.T) {
	w := assembled(t, replica.Limits{})
	for defect, want := range map[string]messages.Code{"none": messages.Code_CODE_FENCED, "fence-forgotten": messages.Code_CODE_OK} {
		w.defect = defect
		id := &messages.RequestID{Client: []byte("client of " + defect), Sequence: 1, LowWater: 1}
		out := answer(w, w.ask("N1", w.partition("a"), outcomeOf(id)), &messages.OutcomeOf{})
		if out.GetState() != messages.OutcomeState_OUTCOME_STATE_FENCED {
			t.Errorf("with defect %q the outcome is %v", defect, out)
		}
		if r := w.await(w.submit("N2", noteCall("a", id))); r.GetCode() != want {
			t.Errorf("with defect %q the request was answered %v, want %s", defect, r, want)
		}
	}
}
