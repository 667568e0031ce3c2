package actors_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Hooks see the current state. Neither changes to it nor a panic affect the actor.
func TestHooks(t *testing.T) {
	var seen []string
	hook := func(name string) func(v crateView) {
		return func(v crateView) {
			seen = append(seen, fmt.Sprintf("%s %s %d %s", name, v.Actor(), v.State.GetValue(), entries(shelf.All(v))))
			v.State.Value = 99
			panic("boom")
		}
	}
	c := newCrate(t, actors.OnActivate(hook("comes")), actors.OnPassivate(hook("goes")))
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		tx.State.Value = 7
		shelf.Put(tx, "a", nil)
		return nil
	})
	c.live.Passivate()
	c.activate(t)
	e := c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		if tx.State.GetValue() != 7 {
			t.Errorf("a hook changed the state to %v", tx.State)
		}
		return nil
	})
	if e.Changed {
		t.Error("a hook changed the state")
	}
	want := "comes crate/box 0 , goes crate/box 7 a=, comes crate/box 7 a="
	if got := strings.Join(seen, ", "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	// After a panic, the hook does not run: the state is undefined.
	if _, panicked, _ := c.run(actors.Input{}, func(crateTx) error { panic("boom") }); panicked == nil {
		t.Fatal("the panic was swallowed")
	}
	c.live.Passivate()
	if len(seen) != 3 {
		t.Errorf("a hook saw the state of a turn that panicked: %q", seen)
	}
	newCrate(t).live.Passivate() // no hook, nothing to do
}

// A hook's View is invalid after the hook, and a failed read ends only the hook.
func TestHookThatReads(t *testing.T) {
	var kept crateView
	c := newCrate(t, actors.OnActivate(func(v crateView) { kept = v; shelf.Get(v, "k") }))
	live, err := c.behavior.Activate(box, actors.Stored{}, brokenPort{errors.New("disk on fire")})
	if err != nil || live == nil {
		t.Errorf("got %v, want an actor that lives without its cache", err)
	}
	wantPanic(t, "a hook's view", "after the handler had returned", func() { shelf.Has(kept, "k") })
}

func TestSettings(t *testing.T) {
	b := newCrate(t, actors.TurnLimit(time.Second), actors.IdleAfter(time.Minute)).behavior
	if b.TurnLimit() != time.Second || b.IdleAfter() != time.Minute {
		t.Errorf("got %v, %v, want 1s, 1m", b.TurnLimit(), b.IdleAfter())
	}
	b = newCrate(t).behavior
	if b.TurnLimit() != 0 || b.IdleAfter() != 0 {
		t.Errorf("got %v, %v by default, want 0: the node's", b.TurnLimit(), b.IdleAfter())
	}
}

func TestInvalidOptions(t *testing.T) {
	type value = *wrapperspb.StringValue
	fetch := actors.NewTask[value, value]("crate", "Fetch")
	do := func(context.Context, value) (value, error) { return nil, nil }
	task := func(kind, name string) actors.Option { return actors.Do(actors.NewTask[value, value](kind, name), do) }
	for _, test := range []struct {
		name    string
		options func() []actors.Option
		want    string
	}{
		{"effects", func() []actors.Option { return []actors.Option{actors.MaxEffects(0)} }, "MaxEffects(0)"},
		{"value", func() []actors.Option { return []actors.Option{actors.MaxValue(0)} }, "MaxValue(0)"},
		{"timers", func() []actors.Option { return []actors.Option{actors.MaxTimers(-1)} }, "MaxTimers(-1)"},
		{"turn", func() []actors.Option { return []actors.Option{actors.TurnLimit(0)} }, "TurnLimit(0s)"},
		{"idle", func() []actors.Option { return []actors.Option{actors.IdleAfter(-1)} }, "IdleAfter(-1ns)"},
		{"nil hook", func() []actors.Option { return []actors.Option{actors.OnActivate[value](nil)} }, "function of OnActivate is nil"},
		{"two hooks", func() []actors.Option {
			h := actors.OnPassivate(func(crateView) {})
			return []actors.Option{h, h}
		}, "OnPassivate is given twice"},
		{"hook of another state", func() []actors.Option {
			return []actors.Option{actors.OnActivate(func(actors.View[value]) {})}
		}, "OnActivate works on google.protobuf.StringValue"},
		{"upgrade of another state", func() []actors.Option {
			return []actors.Option{actors.Version(2), actors.Upgrade(2, func(value) error { return nil })}
		}, "Upgrade(2) works on google.protobuf.StringValue"},
		{"upgrade to the future", func() []actors.Option {
			return []actors.Option{actors.Upgrade(2, func(*wrapperspb.Int64Value) error { return nil })}
		}, "add actors.Version(2)"},
		{"upgrade to 1", func() []actors.Option {
			return []actors.Option{actors.Upgrade(1, func(*wrapperspb.Int64Value) error { return nil })}
		}, "from 2 on"},
		{"two upgrades", func() []actors.Option {
			u := actors.Upgrade(2, func(*wrapperspb.Int64Value) error { return nil })
			return []actors.Option{actors.Version(2), u, u}
		}, "each version"},
		{"nil upgrade", func() []actors.Option { return []actors.Option{actors.Upgrade[value](2, nil)} }, "each version"},
		{
			"nil task function", func() []actors.Option { return []actors.Option{actors.Do(fetch, nil)} },
			"function of task crate.Fetch is nil",
		},
		{"task twice", func() []actors.Option { return []actors.Option{actors.Do(fetch, do), actors.Do(fetch, do)} }, "defined twice"},
		{"task of another kind", func() []actors.Option { return []actors.Option{task("shed", "Fetch")} }, "belongs to another kind"},
		{"task without a name", func() []actors.Option { return []actors.Option{task("crate", "")} }, "is not a task's name"},
		{"task with an interface as result", func() []actors.Option {
			return []actors.Option{
				actors.Do(actors.NewTask[value, proto.Message]("crate", "Any"),
					func(context.Context, value) (proto.Message, error) { return nil, nil }),
			}
		}, "the result of Any is an interface"},
	} {
		wantPanic(t, test.name, test.want, func() { newCrate(t, test.options()...) })
	}
}

// An upgraded state is stored with the next successful turn, even if that changes nothing
// itself. Failures and rejections in between do not lose it.
func TestUpgradeIsStoredOnce(t *testing.T) {
	unknown := protowire.AppendString(protowire.AppendTag(nil, 100, protowire.BytesType), "from the future")
	old := append(encoded(t, &wrapperspb.Int64Value{Value: 5}), unknown...)
	runs := 0
	c := newCrate(t, actors.Version(2), actors.Upgrade(2, func(s *wrapperspb.Int64Value) error {
		runs++
		s.Value++
		return nil
	}))
	c.stored.state, runs = old, 0
	c.activate(t)
	nothing := func(crateTx) error { return nil }
	if _, _, err := c.run(actors.Input{}, func(tx crateTx) error { tx.State.Value = 99; return errors.New("broken") }); err == nil {
		t.Fatal("a broken turn succeeded")
	}
	if e := c.mustRun(t, actors.Input{}, func(tx crateTx) error { return actors.Reject("no", "no") }); e.Changed || e.State != nil {
		t.Errorf("a rejection ships a state: %+v", e)
	}
	e := c.mustRun(t, actors.Input{}, nothing)
	want := append(encoded(t, &wrapperspb.Int64Value{Value: 6}), unknown...)
	if !e.Changed || string(e.State) != string(want) || runs != 1 {
		t.Errorf("after %d upgrades: got %+v, want the state %x", runs, e, want)
	}
	if e := c.mustRun(t, actors.Input{}, nothing); e.Changed {
		t.Error("the upgraded state is shipped twice")
	}
}

func TestUpgradeVersions(t *testing.T) {
	runs := 0
	upgrade := func(*wrapperspb.Int64Value) error { runs++; return nil }
	c := newCrate(t, actors.Version(3), actors.Upgrade(2, upgrade), actors.Upgrade(3, upgrade))
	for _, test := range []struct {
		name   string
		stored actors.Stored
		want   int
	}{
		{"a new actor", actors.Stored{}, 0},
		{"before versions", actors.Stored{State: encoded(t, &wrapperspb.Int64Value{Value: 5})}, 2},
		{"an empty state of version 1", actors.Stored{Version: 1}, 2},
		{"version 2", actors.Stored{Version: 2}, 1},
		{"version 3", actors.Stored{Version: 3}, 0},
		{"version 4", actors.Stored{Version: 4}, 0},
	} {
		runs = 0
		live, err := c.behavior.Activate(box, test.stored, nil)
		if err != nil || runs != test.want {
			t.Fatalf("%s: %d upgrades, %v; want %d", test.name, runs, err, test.want)
		}
		c.live = live
		if e := c.mustRun(t, actors.Input{}, func(crateTx) error { return nil }); e.Changed {
			t.Errorf("%s: an upgrade that changes nothing is shipped", test.name)
		}
	}
}

func TestUpgradeThatFails(t *testing.T) {
	cause := errors.New("no way")
	for name, test := range map[string]struct {
		upgrade func(*wrapperspb.Int64Value) error
		want    string
	}{
		"error": {func(*wrapperspb.Int64Value) error { return cause }, "crate/box: its state cannot be upgraded to version 2: no way"},
		"panic": {func(*wrapperspb.Int64Value) error { panic("boom") }, "crate/box: the upgrade of its state panicked: boom"},
	} {
		b := actors.Define("crate", actors.Version(2), actors.Upgrade(2, test.upgrade), onLook(func(crateView) error { return nil }))
		_, err := b.Activate(box, actors.Stored{Version: 1}, nil)
		if actors.CodeOf(err) != messages.Code_CODE_FAILED || !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want CODE_FAILED with %q", name, err, test.want)
		}
		if name == "error" && !errors.Is(err, cause) {
			t.Errorf("%v does not wrap its cause", err)
		}
	}
}

// The documentation of Error names every code that a caller can get.
func TestErrorDocumentsAllCodes(t *testing.T) {
	source, err := os.ReadFile("error.go")
	if err != nil {
		t.Fatal(err)
	}
	comment, _, found := strings.Cut(string(source), "\ntype Error struct")
	if !found {
		t.Fatal("error.go has no type Error")
	}
	comment = comment[strings.LastIndex(comment, "\n\n"):]
	for number, name := range messages.Code_name {
		code := messages.Code(number)
		inner := code == actors.CodeUnspecified || code == actors.CodeOK ||
			code == messages.Code_CODE_NOT_MASTER || code == messages.Code_CODE_TOO_EARLY
		constant := ""
		for word := range strings.SplitSeq(name, "_") {
			constant += word[:1] + strings.ToLower(word[1:])
		}
		if !inner && !strings.Contains(comment, "["+constant+"]") {
			t.Errorf("the comment of Error does not explain %s", constant)
		}
		if want := strings.ToLower(name[len("CODE_"):]); actors.CodeName(code) != want {
			t.Errorf("got %q, want %q", actors.CodeName(code), want)
		}
	}
}
