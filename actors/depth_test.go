package actors_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

type nestedType = *descriptorpb.DescriptorProto

func nestDeeper(m nestedType, levels int32) nestedType {
	for range levels {
		m = &descriptorpb.DescriptorProto{NestedType: []nestedType{m}}
	}
	return m
}

// Release 0.7.0 stored states of any depth.
func TestStateThatWasStoredTooDeepStillWorks(t *testing.T) {
	nest := actors.NewCommand[*wrapperspb.Int32Value, nestedType]("tree", "Nest")
	b := actors.Define("tree", actors.On(nest, func(tx *actors.Tx[nestedType], m *wrapperspb.Int32Value) (nestedType, error) {
		tx.State = nestDeeper(tx.State, m.GetValue())
		tx.State.ReservedName = append(tx.State.ReservedName, "changed")
		return tx.State, nil
	}))
	stored, _ := proto.Marshal(nestDeeper(&descriptorpb.DescriptorProto{}, 12_000))
	a, err := b.Activate(actors.ActorID{Kind: "tree", Key: "t"}, actors.Stored{State: stored, Version: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	method, _ := b.Method("Nest")
	run := func(levels int32) (actors.Effects, error) {
		payload, _ := proto.Marshal(wrapperspb.Int32(levels))
		return a.Command(actors.Input{Method: method, Payload: payload})
	}
	if _, err := run(1); actors.CodeOf(err) != actors.CodeFailed || !strings.Contains(err.Error(), "actors.DepthMax") {
		t.Errorf("a deeper state: %v", err)
	}
	effects, err := run(0)
	if err != nil || len(effects.State) != len(stored)+len("..changed") || len(effects.Reply) != len(effects.State) {
		t.Errorf("a change at the same depth: a state of %d bytes after one of %d, %v", len(effects.State), len(stored), err)
	}
}
