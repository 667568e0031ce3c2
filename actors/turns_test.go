package actors_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// The crate is a kind whose only command runs a function of the test.
type crateTx = *actors.Tx[*wrapperspb.Int64Value]

var (
	doIt  = actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Do")
	other = actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("shed", "Do")
	shelf = actors.NewBucket[*wrapperspb.StringValue]("shelf")
	box   = actors.ActorID{Kind: "crate", Key: "box"}
)

// crate runs turns as the engine does: it stores effects, sometimes late, and sometimes
// activates the actor again.
type crate struct {
	handle   func(tx crateTx) error
	behavior *actors.Behavior
	live     *actors.Activation
	stored   stored
	untaken  []actors.Effects
}

// stored is the stored data of the actor.
type stored struct {
	state   []byte
	entries map[string]string
	timers  map[string]*messages.TimerChange
}

func newCrate(t interface{ Fatal(...any) }, options ...actors.Option) *crate {
	c := &crate{stored: stored{entries: map[string]string{}, timers: map[string]*messages.TimerChange{}}}
	c.behavior = actors.Define("crate",
		append(options, actors.On(doIt, func(tx crateTx, _ *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) {
			return &wrapperspb.Int64Value{Value: tx.State.GetValue()}, c.handle(tx)
		}))...)
	c.activate(t)
	return c
}

func (c *crate) activate(t interface{ Fatal(...any) }) {
	c.taken()
	s := actors.Stored{State: c.stored.state, Version: 1}
	for _, name := range slices.Sorted(maps.Keys(c.stored.timers)) {
		s.Timers = append(s.Timers, c.stored.timers[name])
	}
	live, err := c.behavior.Activate(box, s, &c.stored)
	if err != nil {
		t.Fatal(err)
	}
	c.live = live
}

// taken stores the effects that are not stored yet.
func (c *crate) taken() {
	for _, e := range c.untaken {
		c.stored.take(e)
	}
	c.untaken = nil
	if c.live != nil {
		c.live.Taken()
	}
}

func (s *stored) take(e actors.Effects) {
	if e.Deleted {
		s.state, s.entries = nil, map[string]string{}
	}
	if e.Changed {
		s.state = e.State
	}
	for _, w := range e.Buckets {
		if w.GetDeleted() {
			delete(s.entries, string(w.GetKey()))
		} else {
			s.entries[string(w.GetKey())] = string(w.GetValue())
		}
	}
	for _, c := range e.Timers {
		if before := s.timers[c.GetName()]; before.GetTimer().GetDue() != c.GetWasDue() {
			panic(fmt.Sprintf("timer %s was due at %d, and its change says %d", c.GetName(), before.GetTimer().GetDue(), c.GetWasDue()))
		}
		if c.GetTimer() == nil {
			delete(s.timers, c.GetName())
		} else {
			s.timers[c.GetName()] = c
		}
	}
}

// Get implements actors.Buckets.
func (s *stored) Get(_ string, key []byte) ([]byte, bool, error) {
	v, ok := s.entries[string(key)]
	return []byte(v), ok, nil
}

// Scan implements actors.Buckets.
func (s *stored) Scan(_ string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	keys := slices.Sorted(maps.Keys(s.entries))
	if reverse {
		slices.Reverse(keys)
	}
	for _, k := range keys {
		if k >= string(from) && (len(to) == 0 || k < string(to)) && !visit([]byte(k), []byte(s.entries[k])) {
			return nil
		}
	}
	return nil
}

// run runs one turn and keeps its effects for later.
func (c *crate) run(in actors.Input, handle func(tx crateTx) error) (e actors.Effects, panicked any, err error) {
	c.handle = handle
	in.Method, _ = c.behavior.Method("Do")
	defer func() { panicked = recover() }()
	e, err = c.live.Command(in)
	if err == nil {
		c.untaken = append(c.untaken, e)
	}
	return e, nil, err
}

// crateModel is a simple model of a crate.
type crateModel struct {
	value   int64
	entries map[string]string
	timers  map[string]int64
}

func (m crateModel) clone() crateModel {
	return crateModel{m.value, maps.Clone(m.entries), maps.Clone(m.timers)}
}

// Random turns that succeed, reject, fail and panic have the same results for a crate and for
// the model: state, buckets, timers, sends and events. They do not depend on when the engine
// stores effects or activates the actor again.
func TestTurnsAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCrate(t)
		model := crateModel{entries: map[string]string{}, timers: map[string]int64{}}
		now := time.Unix(1000, 0)
		for range rapid.IntRange(1, 40).Draw(t, "turns") {
			now = now.Add(time.Duration(rapid.IntRange(0, 50).Draw(t, "pause")) * time.Second)
			switch rapid.IntRange(0, 9).Draw(t, "step") {
			case 0:
				c.taken()
			case 1:
				c.activate(t)
			case 2:
				c.fireOne(t, &model, now)
			default:
				c.someTurn(t, &model, actors.Input{Now: now})
			}
			c.compare(t, model, now)
		}
	})
}

// fireOne fires the timer that is due first, if there is one.
func (c *crate) fireOne(t *rapid.T, model *crateModel, now time.Time) {
	first := ""
	for _, name := range slices.Sorted(maps.Keys(model.timers)) {
		if first == "" || model.timers[name] < model.timers[first] {
			first = name
		}
	}
	if first == "" {
		return
	}
	c.someTurn(t, model, actors.Input{Now: now, Fired: &messages.Fired{Name: first, Due: model.timers[first]}})
}

// someTurn runs a turn of random steps and a random end.
func (c *crate) someTurn(t *rapid.T, model *crateModel, in actors.Input) {
	next := model.clone()
	if in.Fired != nil {
		delete(next.timers, in.Fired.GetName())
	}
	steps := rapid.SliceOfN(rapid.IntRange(0, 8), 0, 6).Draw(t, "steps")
	end := rapid.SampledFrom([]string{"ok", "ok", "ok", "reject", "fail", "panic", "delete"}).Draw(t, "end")
	sends := 0
	e, panicked, err := c.run(in, func(tx crateTx) error {
		for _, s := range steps {
			sends += c.step(t, tx, &next, s, in.Now)
		}
		switch end {
		case "reject":
			return actors.Reject("no", "no")
		case "fail":
			return errors.New("broken")
		case "panic":
			panic("broken")
		case "delete":
			tx.Delete()
		}
		return nil
	})
	switch {
	case end == "panic":
		if panicked == nil {
			t.Fatal("the panic was swallowed")
		}
		c.activate(t)
	case end == "fail":
		if err == nil {
			t.Fatal("the failure was swallowed")
		}
	case end == "reject":
		if e.Rejection == nil || e.Changed || len(e.Sends)+len(e.Buckets)+len(e.Events) > 0 {
			t.Fatalf("a rejection has effects: %+v", e)
		}
		if in.Fired != nil {
			delete(model.timers, in.Fired.GetName())
		}
	default:
		if err != nil || len(e.Sends) != sends {
			t.Fatalf("%v, %d sends; want %d", err, len(e.Sends), sends)
		}
		*model = next
		if end == "delete" {
			*model = crateModel{entries: map[string]string{}, timers: map[string]int64{}}
		}
	}
}

// step has one effect in a turn, and the same one on the model.
func (c *crate) step(t *rapid.T, tx crateTx, m *crateModel, what int, now time.Time) int {
	key := rapid.SampledFrom([]string{"a", "ab", "b", "c", "d"}).Draw(t, "key")
	switch what {
	case 0, 1:
		tx.State.Value++
		m.value++
	case 2, 3:
		value := rapid.SampledFrom([]string{"", "x", "y"}).Draw(t, "value")
		shelf.Put(tx, key, &wrapperspb.StringValue{Value: value})
		m.entries[key] = value
	case 4:
		shelf.Delete(tx, key)
		delete(m.entries, key)
	case 5:
		readShelf(t, tx, m.entries)
	case 6:
		d := time.Duration(rapid.IntRange(1, 100).Draw(t, "in")) * time.Second
		doIt.Send(tx, "box", nil, actors.In(d), actors.Named(key))
		m.timers[key] = now.Add(d).UnixNano()
	case 7:
		_, set := m.timers[key]
		if got := tx.Cancel(key); got != set {
			t.Fatalf("Cancel(%s) = %v, want %v", key, got, set)
		}
		delete(m.timers, key)
	case 8:
		other.Send(tx, key, nil)
		return 1
	}
	return 0
}

// readShelf compares what a handler reads with the model, in each direction.
func readShelf(t *rapid.T, from actors.Reader, want map[string]string) {
	got := map[string]string{}
	var order, back []string
	for k, v := range shelf.All(from) {
		order = append(order, k)
		got[k] = v.GetValue()
		if one, found := shelf.Get(from, k); !found || !proto.Equal(one, v) {
			t.Fatalf("Get(%s) = %v, %v; a scan gives %v", k, one, found, v)
		}
	}
	for k := range shelf.Backward(from, "", "") {
		back = append(back, k)
	}
	slices.Reverse(back)
	if !maps.Equal(got, want) || !slices.IsSorted(order) || !slices.Equal(order, back) {
		t.Fatalf("the shelf has %v (%v, backward %v), want %v", got, order, back, want)
	}
	var few []string
	for k := range shelf.Range(from, "ab", "d") {
		few = append(few, k)
		if len(few) == 2 {
			break
		}
	}
	var wantFew []string
	for _, k := range slices.Sorted(maps.Keys(want)) {
		if k >= "ab" && k < "d" && len(wantFew) < 2 {
			wantFew = append(wantFew, k)
		}
	}
	if !slices.Equal(few, wantFew) {
		t.Fatalf("two between ab and d: %v, want %v", few, wantFew)
	}
	for k := range shelf.Prefix(from, "a") {
		if k[0] != 'a' {
			t.Fatalf("prefix a gives %q", k)
		}
	}
}

// compare compares the model with the actor in a turn that changes nothing, and with the stored
// data.
func (c *crate) compare(t *rapid.T, want crateModel, now time.Time) {
	_, panicked, err := c.run(actors.Input{Now: now}, func(tx crateTx) error {
		if got := tx.State.GetValue(); got != want.value {
			t.Fatalf("the state is %d, want %d", got, want.value)
		}
		readShelf(t, tx, want.entries)
		return nil
	})
	if err != nil || panicked != nil {
		t.Fatal(err, panicked)
	}
	s := c.stored
	s.entries = maps.Clone(s.entries)
	s.timers = maps.Clone(s.timers)
	for _, e := range c.untaken {
		s.take(e)
	}
	timers := map[string]int64{}
	for name, change := range s.timers {
		timers[name] = change.GetTimer().GetDue()
	}
	if diff := cmp.Diff(want.timers, timers); diff != "" {
		t.Fatalf("timers (-want +got):\n%s", diff)
	}
	state := &wrapperspb.Int64Value{}
	if err := proto.Unmarshal(s.state, state); err != nil || state.GetValue() != want.value || len(s.entries) != len(want.entries) {
		t.Fatalf("stored: %v, %d entries, %v; want %+v", state, len(s.entries), err, want)
	}
}

type invalidEffect struct {
	name string
	do   func(tx crateTx)
	want string
}

var (
	missingCommand = actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Missing")
	lookQuery      = actors.NewQuery[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Look")
	countedCommand = actors.NewCommand[*wrapperspb.Int64Value, *wrapperspb.Int64Value]("crate", "Counted")
)

var invalidEffects = []invalidEffect{
	{"an empty key", func(tx crateTx) { other.Send(tx, "", nil) }, "the key is empty"},
	{
		"a timer of another actor", func(tx crateTx) { other.Send(tx, "x", nil, actors.In(time.Second)) },
		"a timer belongs to the actor that sets it",
	},
	{"a name without a time", func(tx crateTx) { other.Send(tx, "x", nil, actors.Named("n")) }, "Named is for timers; add actors.In"},
	{"a period of nothing", func(tx crateTx) { doIt.Send(tx, "box", nil, actors.Every(0)) }, "a period is at least"},
	{
		"a name of the engine's", func(tx crateTx) {
			doIt.Send(tx, "box", nil, actors.In(0), actors.Named("~1"))
		}, "does not start with ~",
	},
	{
		"a foreign compensation", func(tx crateTx) { doIt.Send(tx, "x", nil, actors.IfRejected(other, nil)) },
		"names a command of kind shed",
	},
	{"an entry without a key", func(tx crateTx) { shelf.Put(tx, "", nil) }, "a key has 1 to 512 bytes"},
	{"too many sends", func(tx crateTx) {
		for range actors.SendsMax + 1 {
			other.Send(tx, "x", nil)
		}
	}, "the limit is 1000"},
	{"too many bytes", func(tx crateTx) {
		for _, k := range []string{"k", "l"} {
			shelf.Put(tx, k, &wrapperspb.StringValue{Value: strings.Repeat("x", actors.EffectsBytesMax/2)})
		}
	}, "actors.MaxEffects"},
	{"a large value", func(tx crateTx) {
		shelf.Put(tx, "k", &wrapperspb.StringValue{Value: strings.Repeat("x", actors.ValueBytesMax)})
	}, "actors.MaxValue"},
	{"an entry with a long key", func(tx crateTx) { shelf.Delete(tx, strings.Repeat("k", 513)) }, "and this one 513"},
	{
		"a period without In", func(tx crateTx) { other.Send(tx, "x", nil, actors.Every(time.Hour)) },
		"a timer belongs to the actor that sets it",
	},
	{
		"a policy without a time", func(tx crateTx) { doIt.Send(tx, "box", nil, actors.OnDowntime(actors.Skip)) },
		"OnDowntime is for timers",
	},
	{"a name that is no text", func(tx crateTx) { doIt.Send(tx, "box", nil, actors.In(0), actors.Named("\xff")) }, "of UTF-8"},
	{
		"a long name", func(tx crateTx) {
			doIt.Send(tx, "box", nil, actors.In(0), actors.Named(strings.Repeat("n", 129)))
		}, "1 to 128 bytes",
	},
	{"a timer with IfRejected", func(tx crateTx) {
		doIt.Send(tx, "box", nil, actors.In(0), actors.IfRejected(doIt, nil))
	}, "a timer has no IfRejected"},
	{"a timer with ReplyTo", func(tx crateTx) {
		doIt.Send(tx, "box", nil, actors.In(0), actors.ReplyTo(countedCommand))
	}, "a timer has no ReplyTo"},
	{"a timer without a time", func(tx crateTx) { doIt.Schedule(tx, nil, actors.Named("n")) }, "it has no time; add actors.In"},
	{
		"a timer of another kind", func(tx crateTx) { other.Schedule(tx, nil, actors.In(0)) },
		"a timer belongs to the actor that sets it",
	},
	{"a reply to another kind", func(tx crateTx) { other.Send(tx, "x", nil, actors.ReplyTo(other)) }, "names a command of kind shed"},
	{
		"a reply of another type", func(tx crateTx) { other.Send(tx, "x", nil, actors.ReplyTo(doIt)) },
		"the reply is a google.protobuf.Int64Value, and ReplyTo names crate.Do, which takes a google.protobuf.StringValue",
	},
	{
		"a reply to a missing command", func(tx crateTx) { other.Send(tx, "x", nil, actors.ReplyTo(countedCommand)) },
		"no handler for crate.Counted",
	},
	{"a query without ReplyTo", func(tx crateTx) { lookQuery.Send(tx, "x", nil) }, "name the command that takes it with actors.ReplyTo"},
	{"an empty correlation ID", func(tx crateTx) { other.Send(tx, "x", nil, actors.CorrelationID("")) }, "1 to 128 bytes of UTF-8"},
	{"a command of its own that is not there", func(tx crateTx) { missingCommand.Send(tx, "x", nil) }, "no handler for crate.Missing"},
	{"a timer of one", func(tx crateTx) { missingCommand.Send(tx, "box", nil, actors.In(0)) }, "no handler for crate.Missing"},
	{
		"a compensation by one", func(tx crateTx) { other.Send(tx, "x", nil, actors.IfRejected(missingCommand, nil)) },
		"no handler for crate.Missing",
	},
	{"a query as a command", func(tx crateTx) {
		actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Look").Send(tx, "x", nil)
	}, "crate.Look is a query"},
	{"a kind that is none", func(tx crateTx) {
		actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("Shed", "Do").Send(tx, "x", nil)
	}, `the kind "Shed" is not a name`},
	{"the ring", func(tx crateTx) {
		actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("ring", "Assign").Send(tx, "table", nil)
	}, "reserved for the cluster"},
	{"a message that is no text", func(tx crateTx) { other.Send(tx, "x", &wrapperspb.StringValue{Value: "\xff"}) }, "does not encode"},
	{"a value that is no text", func(tx crateTx) { shelf.Put(tx, "x", &wrapperspb.StringValue{Value: "\xff"}) }, "does not encode"},
	{"an event that is no text", func(tx crateTx) { tx.Emit(&wrapperspb.StringValue{Value: "\xff"}) }, "does not encode"},
	{"a compensation that is no text", func(tx crateTx) {
		other.Send(tx, "x", nil, actors.IfRejected(doIt, &wrapperspb.StringValue{Value: "\xff"}))
	}, "does not encode"},
	{"too many timers", func(tx crateTx) {
		for range 4 {
			doIt.Send(tx, "box", nil, actors.In(time.Hour))
		}
	}, "actors.MaxTimers"},
	{"a task that is not defined", func(tx crateTx) {
		actors.NewTask[*wrapperspb.StringValue, *wrapperspb.StringValue]("crate", "W").Go(tx, nil, doIt)
	}, "add actors.Do"},
	{"a nil event", func(tx crateTx) { tx.Emit(nil) }, "Emit of a nil message"},
}

// An invalid effect fails the turn with a helpful error and changes nothing.
func TestInvalidEffects(t *testing.T) {
	nothing := func(actors.View[*wrapperspb.Int64Value], *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) {
		return nil, nil
	}
	for _, test := range invalidEffects {
		c := newCrate(t, actors.MaxTimers(3), actors.Read(lookQuery, nothing))
		e, panicked, err := c.run(actors.Input{Now: time.Unix(1, 0)}, func(tx crateTx) error {
			tx.State.Value = 7
			test.do(tx)
			return nil
		})
		if panicked != nil || actors.CodeOf(err) != messages.Code_CODE_FAILED || !bytes.Contains([]byte(err.Error()), []byte(test.want)) {
			t.Errorf("%s: %v, %v, %v; want something about %q", test.name, e, err, panicked, test.want)
			continue
		}
		if _, _, err := c.run(actors.Input{}, func(tx crateTx) error {
			if tx.State.GetValue() != 0 {
				t.Errorf("%s: the state was kept", test.name)
			}
			return nil
		}); err != nil {
			t.Errorf("%s: the next turn: %v", test.name, err)
		}
	}
}

// A periodic timer continues as its policy says. A second firing for the same time is stale.
func TestPeriodicTimers(t *testing.T) {
	second := int64(time.Second)
	for _, test := range []struct {
		policy  actors.DowntimePolicy
		late    time.Duration
		runs    bool
		nextDue int64 // seconds
	}{
		{actors.FireOnce, 0, true, 20},
		{actors.FireOnce, 35 * time.Second, true, 50},
		{actors.Skip, 0, true, 20},
		{actors.Skip, 9 * time.Second, true, 20},
		{actors.Skip, 35 * time.Second, false, 50},
		{actors.All, 35 * time.Second, true, 20},
	} {
		c := newCrate(t)
		if _, _, err := c.run(actors.Input{Now: time.Unix(0, 0)}, func(tx crateTx) error {
			doIt.Send(tx, "box", nil, actors.Every(10*time.Second), actors.Named("p"), actors.OnDowntime(test.policy))
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		ran := false
		fired := actors.Input{Now: time.Unix(10, 0).Add(test.late), Fired: &messages.Fired{Name: "p", Due: 10 * second}}
		run := func(crateTx) error { ran = true; return nil }
		e, _, err := c.run(fired, run)
		if err != nil || ran != test.runs || len(e.Timers) != 1 || e.Timers[0].GetTimer().GetDue() != test.nextDue*second {
			t.Errorf("%+v: ran %v, %v, %v", test, ran, e.Timers, err)
		}
		e, _, _ = c.run(fired, run)
		if !e.Stale {
			t.Errorf("%+v: it fires twice: %v", test, e)
		}
	}
}

// The panic of a Tx that was kept names its actor.
func TestKeptTx(t *testing.T) {
	var kept crateTx
	c := newCrate(t)
	if _, _, err := c.run(actors.Input{}, func(tx crateTx) error { kept = tx; return nil }); err != nil {
		t.Fatal(err)
	}
	for name, use := range map[string]func(){
		"Send":   func() { other.Send(kept, "x", nil) },
		"Put":    func() { shelf.Put(kept, "x", nil) },
		"Get":    func() { shelf.Get(kept, "x") },
		"Has":    func() { shelf.Has(kept, "x") },
		"Range":  func() { shelf.All(kept)(func(string, *wrapperspb.StringValue) bool { return true }) },
		"Emit":   func() { kept.Emit(&wrapperspb.StringValue{}) },
		"Cancel": func() { kept.Cancel("x") },
		"Delete": func() { kept.Delete() },
		"From":   func() { kept.From() },
	} {
		func() {
			defer func() {
				if p := fmt.Sprint(recover()); !bytes.Contains([]byte(p), []byte("crate/box")) {
					t.Errorf("%s after the turn: %s; want a panic that names the actor", name, p)
				}
			}()
			use()
		}()
	}
}

// An upgrade runs once for each version, is stored with the next recorded turn, and a failing
// one changes nothing.
func TestUpgrade(t *testing.T) {
	old, err := proto.Marshal(&wrapperspb.Int64Value{Value: 5})
	if err != nil {
		t.Fatal(err)
	}
	define := func(options ...actors.Option) *actors.Behavior {
		return actors.Define("crate",
			append(options, actors.On(doIt, func(tx crateTx, _ *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) {
				return tx.State, nil
			}))...)
	}
	times := func(n int64) func(*wrapperspb.Int64Value) error {
		return func(s *wrapperspb.Int64Value) error { s.Value *= n; return nil }
	}
	b := define(actors.Version(4), actors.Upgrade(2, times(2)), actors.Upgrade(4, times(10)))
	for from, want := range map[uint64]int64{1: 100, 2: 50, 3: 50, 4: 5} {
		live, err := b.Activate(box, actors.Stored{State: old, Version: from}, nil)
		if err != nil {
			t.Fatal(err)
		}
		m, _ := b.Method("Do")
		e, err := live.Command(actors.Input{Method: m})
		got := &wrapperspb.Int64Value{}
		if err != nil || proto.Unmarshal(e.Reply, got) != nil || got.GetValue() != want || e.Changed != (want != 5) {
			t.Errorf("from version %d: %v, %+v, %v; want %d, and that it is stored", from, got, e, err, want)
		}
	}
	b = define(actors.Version(2), actors.Upgrade(2, func(*wrapperspb.Int64Value) error { return errors.New("no way") }))
	if _, err := b.Activate(box, actors.Stored{State: old, Version: 1}, nil); err == nil {
		t.Error("a failing upgrade activates the actor")
	}
}
