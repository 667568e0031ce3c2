package actors_test

import (
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

func text(s string) *wrapperspb.StringValue { return &wrapperspb.StringValue{Value: s} }

// entries formats a scan as text: a=1 b=2.
func entries(scan iter.Seq2[string, *wrapperspb.StringValue]) string {
	var list []string
	for k, v := range scan {
		list = append(list, k+"="+v.GetValue())
	}
	return strings.Join(list, " ")
}

// mustRun runs a turn that must succeed.
func (c *crate) mustRun(t *testing.T, in actors.Input, handle func(tx crateTx) error) actors.Effects {
	t.Helper()
	e, panicked, err := c.run(in, handle)
	if err != nil || panicked != nil {
		t.Fatalf("the turn ended with %v, panic %v", err, panicked)
	}
	return e
}

// look is a query of crates that runs a function of the test.
var look = actors.NewQuery[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Look")

type crateView = actors.View[*wrapperspb.Int64Value]

func onLook(handle func(v crateView) error) actors.Option {
	return actors.Read(look, func(v crateView, _ *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) { return nil, handle(v) })
}

func (c *crate) look() (actors.Effects, error) {
	m, _ := c.behavior.Method("Look")
	return c.live.Query(actors.Input{Method: m})
}

// A scan shows the bucket as it was at the start, whatever the loop writes.
func TestScanIsSnapshot(t *testing.T) {
	for _, where := range []string{"in the turn", "in the run", "in the store"} {
		c := newCrate(t)
		fill := func(tx crateTx) {
			for _, k := range []string{"a", "b", "c"} {
				shelf.Put(tx, k, text("1"))
			}
		}
		if where != "in the turn" {
			c.mustRun(t, actors.Input{}, func(tx crateTx) error { fill(tx); return nil })
		}
		if where == "in the store" {
			c.taken()
		}
		c.mustRun(t, actors.Input{}, func(tx crateTx) error {
			if where == "in the turn" {
				fill(tx)
			}
			var seen []string
			for k, v := range shelf.All(tx) {
				seen = append(seen, k+"="+v.GetValue())
				shelf.Delete(tx, "b")
				shelf.Put(tx, "c", text("2"))
				shelf.Put(tx, "d", text("2"))
			}
			if got := strings.Join(seen, " "); got != "a=1 b=1 c=1" {
				t.Errorf("%s: the scan saw %q, want a=1 b=1 c=1", where, got)
			}
			if got := entries(shelf.All(tx)); got != "a=1 c=2 d=2" {
				t.Errorf("%s: the next scan saw %q, want a=1 c=2 d=2", where, got)
			}
			return nil
		})
	}
}

// Writes of earlier turns are visible until the port includes them, and are then removed from
// memory.
func TestBucketsWithoutPort(t *testing.T) {
	c := newCrate(t)
	live, err := c.behavior.Activate(box, actors.Stored{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.live = live
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		if shelf.Has(tx, "a") || entries(shelf.All(tx)) != "" {
			t.Error("an actor without stored buckets has entries")
		}
		shelf.Put(tx, "a", text("1"))
		return nil
	})
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		if got := entries(shelf.All(tx)); got != "a=1" {
			t.Errorf("the next turn of the run sees %q, want a=1", got)
		}
		return nil
	})
	c.live.Taken()
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		if got := entries(shelf.All(tx)); got != "" {
			t.Errorf("after Taken the activation still remembers %q", got)
		}
		return nil
	})
}

func TestRangesOfABucket(t *testing.T) {
	c := newCrate(t)
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		for _, k := range []string{"a", "b", "b\x00", "b\xff", "b\xff\xff", "c", "\xff", "\xff\xff"} {
			shelf.Put(tx, k, nil)
		}
		for _, test := range []struct {
			name string
			scan iter.Seq2[string, *wrapperspb.StringValue]
			want string
		}{
			{"from b to c", shelf.Range(tx, "b", "c"), `"b" "b\x00" "b\xff" "b\xff\xff"`},
			{"from c", shelf.Range(tx, "c", ""), `"c" "\xff" "\xff\xff"`},
			{"back from c to b", shelf.Backward(tx, "b", "c"), `"b\xff\xff" "b\xff" "b\x00" "b"`},
			{"from c to b", shelf.Range(tx, "c", "b"), ``},
			{"back from b to b", shelf.Backward(tx, "b", "b"), ``},
			{"b…", shelf.Prefix(tx, "b"), `"b" "b\x00" "b\xff" "b\xff\xff"`},
			{"b\xff…", shelf.Prefix(tx, "b\xff"), `"b\xff" "b\xff\xff"`},
			{"\xff…", shelf.Prefix(tx, "\xff"), `"\xff" "\xff\xff"`},
			{"another bucket", actors.NewBucket[*wrapperspb.StringValue]("shelf2").All(tx), ``},
		} {
			var keys []string
			for k := range test.scan {
				keys = append(keys, fmt.Sprintf("%q", k))
			}
			if got := strings.Join(keys, " "); got != test.want {
				t.Errorf("%s: got %s, want %s", test.name, got, test.want)
			}
		}
		return nil
	})
}

func TestOrderedKeyInStringFieldIsExplained(t *testing.T) {
	type text = *wrapperspb.StringValue
	cursor := actors.NewQuery[text, text]("list", "Cursor")
	w := actorstest.New(t, actors.Define("list", actors.Read(cursor, func(actors.View[text], text) (text, error) {
		return wrapperspb.String(actors.OrderedKey(128)), nil
	})))
	if _, err := cursor.Call(t.Context(), w, "a", nil); err == nil || !strings.Contains(err.Error(), "use a bytes field") {
		t.Errorf("got %v, want advice", err)
	}
}

func TestOrderedKeys(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := rapid.Uint64().Draw(t, "a")
		b := rapid.Uint64().Draw(t, "b")
		if (a < b) != (actors.OrderedKey(a) < actors.OrderedKey(b)) || actors.KeyNumber(actors.OrderedKey(a)) != a {
			t.Fatalf("the keys of %d and %d are %q and %q", a, b, actors.OrderedKey(a), actors.OrderedKey(b))
		}
	})
	if got := actors.KeyNumber("123456789"); got != 0 {
		t.Errorf("the number of a key that is none is %d, want 0", got)
	}
}

// brokenPort returns errors or an invalid value.
type brokenPort struct{ err error }

func (p brokenPort) Get(string, []byte) ([]byte, bool, error) { return []byte{0xff}, true, p.err }

func (p brokenPort) Scan(_ string, _, _ []byte, _ bool, visit func(key, value []byte) bool) error {
	if p.err == nil {
		visit([]byte("k"), []byte{0xff})
	}
	return p.err
}

// A failed read ends the handler at once, so it cannot continue as if the entry were missing.
// The turn fails without a panic. If the store is unavailable, so is the turn.
func TestBucketReadErrors(t *testing.T) {
	cause := errors.New("disk on fire")
	unavailable := &actors.Error{Code: actors.CodeUnavailable, Message: cause.Error(), Err: cause}
	get := func(r actors.Reader) { shelf.Get(r, "k") }
	scan := func(r actors.Reader) { entries(shelf.All(r)) }
	for _, test := range []struct {
		name string
		port brokenPort
		read func(r actors.Reader)
		want string
	}{
		{"get", brokenPort{cause}, get, `the entry "k" cannot be read: disk on fire`},
		{"has", brokenPort{cause}, func(r actors.Reader) { shelf.Has(r, "k") }, "disk on fire"},
		{"scan", brokenPort{cause}, scan, `bucket "shelf" cannot be scanned: disk on fire`},
		{"get, unavailable", brokenPort{unavailable}, get, `the entry "k" cannot be read: disk on fire`},
		{"scan, unavailable", brokenPort{unavailable}, scan, `bucket "shelf" cannot be scanned: disk on fire`},
		{"value of get", brokenPort{}, get, `the entry "k" is not a google.protobuf.StringValue`},
		{"value of scan", brokenPort{}, scan, `the entry "k" is not a google.protobuf.StringValue`},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCrate(t, onLook(func(v crateView) error { test.read(v); t.Error("the query went on"); return nil }))
			live, err := c.behavior.Activate(box, actors.Stored{}, test.port)
			if err != nil {
				t.Fatal(err)
			}
			c.live = live
			code := actors.CodeFailed
			if errors.Is(test.port.err, unavailable) {
				code = actors.CodeUnavailable
			}
			check := func(what string, err error) {
				t.Helper()
				if actors.CodeOf(err) != code || !strings.Contains(fmt.Sprint(err), test.want) ||
					!strings.Contains(fmt.Sprint(err), "crate/box") {
					t.Errorf("%s: got %v, want %v with %q", what, err, code, test.want)
				}
				if test.port.err != nil && !errors.Is(err, cause) {
					t.Errorf("%s: %v does not wrap its cause", what, err)
				}
			}
			_, panicked, err := c.run(actors.Input{}, func(tx crateTx) error {
				tx.State.Value = 7
				test.read(tx)
				t.Error("the handler went on")
				return nil
			})
			check("turn", err)
			_, swallowed, err := c.run(actors.Input{}, func(tx crateTx) error {
				defer func() { _ = recover() }()
				tx.State.Value = 8
				test.read(tx)
				return nil
			})
			check("turn that recovers", err)
			_, err = c.look()
			check("query", err)
			if panicked != nil || swallowed != nil {
				t.Errorf("the turns panicked: %v, %v", panicked, swallowed)
			}
			c.mustRun(t, actors.Input{}, func(tx crateTx) error {
				if tx.State.GetValue() != 0 {
					t.Errorf("a failed turn left %v behind", tx.State)
				}
				return nil
			})
		})
	}
}

// An entry counts once against MaxEffects, however often a turn puts it.
func TestEntryPutAgainCountsOnce(t *testing.T) {
	c := newCrate(t, actors.MaxEffects(100), actors.MaxValue(60))
	e := c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		for range 50 {
			shelf.Put(tx, "k", text(strings.Repeat("x", 50)))
			shelf.Delete(tx, "k")
		}
		shelf.Put(tx, "k", text("last"))
		return nil
	})
	if len(e.Buckets) != 1 || e.Buckets[0].GetDeleted() {
		t.Errorf("got %v, want one entry", e.Buckets)
	}
}

// A handler's changes to a value have no effect until it puts the value.
func TestValuesAreCopies(t *testing.T) {
	c := newCrate(t)
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		v := text("1")
		shelf.Put(tx, "a", v)
		v.Value = "spoilt"
		got, _ := shelf.Get(tx, "a")
		got.Value = "spoilt"
		if got := entries(shelf.All(tx)); got != "a=1" {
			t.Errorf("the bucket has %q, want a=1", got)
		}
		return nil
	})
}

// Using an iterator, a Tx or a View after the handler returned panics with an explanation.
func TestReadersAfterHandler(t *testing.T) {
	var fromTurn, fromQuery func() (string, *wrapperspb.StringValue, bool)
	var kept crateView
	c := newCrate(t, onLook(func(v crateView) error {
		kept = v
		fromQuery, _ = iter.Pull2(shelf.All(v))
		fromQuery()
		return nil
	}))
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		shelf.Put(tx, "a", nil)
		shelf.Put(tx, "b", nil)
		fromTurn, _ = iter.Pull2(shelf.All(tx))
		fromTurn()
		return nil
	})
	if _, err := c.look(); err != nil {
		t.Fatal(err)
	}
	for name, use := range map[string]func(){
		"an iterator of a turn":  func() { fromTurn() },
		"an iterator of a query": func() { fromQuery() },
		"a view":                 func() { shelf.Get(kept, "a") },
		"a view's scan":          func() { entries(shelf.All(kept)) },
	} {
		wantPanic(t, name, "a bucket of crate/box was read after the handler had returned", use)
	}
}

// A Tx or View that did not come from the engine panics with an explanation.
func TestTxAndViewWithoutTurn(t *testing.T) {
	for name, test := range map[string]struct {
		want string
		use  func()
	}{
		"nil turn":   {"needs the Tx of a turn, and got nil", func() { other.Send(nil, "x", nil) }},
		"nil reader": {"this is nil", func() { shelf.Get(nil, "x") }},
		"tx":         {"did not come from the engine", func() { other.Send(&actors.Tx[*wrapperspb.Int64Value]{}, "x", nil) }},
		"tx read":    {"did not come from the engine", func() { shelf.Get(&actors.Tx[*wrapperspb.Int64Value]{}, "x") }},
		"view":       {"did not come from the engine", func() { shelf.Get(crateView{}, "x") }},
	} {
		wantPanic(t, name, test.want, test.use)
	}
}

func wantPanic(t *testing.T, name, want string, use func()) {
	t.Helper()
	defer func() {
		t.Helper()
		if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
			t.Errorf("%s: got panic %q, want one about %q", name, got, want)
		}
	}()
	use()
}

func TestNewBucketPanics(t *testing.T) {
	for _, name := range []string{"", "Lines", "a/b", strings.Repeat("b", 64)} {
		wantPanic(t, name, "invalid name", func() { actors.NewBucket[*wrapperspb.StringValue](name) })
	}
	wantPanic(t, "interface", "name a generated message", func() { actors.NewBucket[proto.Message]("b") })
	if got := shelf.String(); got != "shelf" {
		t.Errorf("got %q, want shelf", got)
	}
}
