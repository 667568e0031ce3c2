package turns_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
)

// A runner has its own encoder of states. Its turns must end as those of a plain activation, which
// uses the library.
func TestStatesAreEncodedAsByTheLibrary(t *testing.T) {
	type (
		state = *statepb.Kinds
		empty = *emptypb.Empty
	)
	var change func(state)
	b := actors.Define("kinds", actors.MaxState(8<<10),
		actors.On(actors.NewCommand[empty, empty]("kinds", "Change"), func(tx *actors.Tx[state], _ empty) (empty, error) {
			change(tx.State)
			return nil, nil
		}),
		actors.On(actors.NewCommand[empty, empty]("kinds", "Fail"), func(tx *actors.Tx[state], _ empty) (empty, error) {
			change(tx.State)
			return nil, errors.New("failed on purpose")
		}),
		actors.Read(actors.NewQuery[empty, empty]("kinds", "Read"), func(v actors.View[state], _ empty) (empty, error) {
			change(v.State)
			return nil, nil
		}))
	first := &statepb.Kinds{PlainBytes: make([]byte, 2<<10), FromString: map[string]*statepb.Leaf{"a": {}, "c": {}}}
	first.ProtoReflect().SetUnknown([]byte{0xf8, 0x3f, 1})
	stored, err := proto.MarshalOptions{Deterministic: true}.Marshal(first)
	if err != nil {
		t.Fatal(err)
	}
	r := turns.Runner{Behavior: b, ID: actors.ActorID{Kind: "kinds", Key: "a"}}
	plain, err := b.Activate(r.ID, actors.Stored{State: stored}, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Run(batch(t, b, &turns.Start{Stored: actors.Stored{State: stored}}))
	clear(stored) // an activation must not keep these bytes

	nothing, increment := func(state) {}, func(s state) { s.FromString["c"].Number++ }
	for i, step := range []struct {
		method  string
		change  func(state)
		changed bool
		err     string
	}{
		{"Read", nothing, false, ""},
		{"Change", nothing, false, ""},
		{"Change", increment, true, ""},
		{"Change", func(s state) { s.PlainBytes[1000]++ }, true, ""},
		{"Change", func(s state) { s.FromString["b"] = s.FromString["a"]; delete(s.FromString, "a") }, true, ""},
		{"Fail", increment, false, "on purpose"},
		{"Read", increment, false, "changed the state"},
		{"Change", func(s state) { s.FromString["\xff"] = nil }, false, "UTF-8"},
		{"Change", func(s state) { s.Proto2 = &statepb.Proto2{Required: map[uint32]*statepb.Required{1: {}}} }, false, "required field"},
		{"Change", func(s state) { s.PlainString = strings.Repeat("a", 6<<10) }, false, "MaxState"},
		{"Change", nothing, false, ""},
		{"Change", increment, true, ""},
		{"Change", func(s state) { s.Reset() }, true, ""},
	} {
		change = step.change
		run := batch(t, b, nil, [2]string{step.method})
		r.Run(run)
		got, call := run.Turns[0], plain.Command
		if got.Method.Query {
			call = plain.Query
		}
		want, err := call(actors.Input{Method: got.Method})
		if text := fmt.Sprint(got.Err); text != fmt.Sprint(err) || !strings.Contains(text, cmp.Or(step.err, "<nil>")) {
			t.Fatalf("step %d: error %v, want %v with %q", i, got.Err, err, step.err)
		}
		if got.Panic != nil || got.Effects.Changed != step.changed || !bytes.Equal(got.Effects.State, want.State) {
			t.Fatalf("step %d: panic %v, changed %t, state\n%x, want\n%x", i, got.Panic, got.Effects.Changed, got.Effects.State, want.State)
		}
	}
}
