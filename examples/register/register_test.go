package register_test

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/register"
	pb "github.com/ringmaster/ringmaster/examples/register/registerpb"
)

// TestRegister runs a sequence of operations on one register.
func TestRegister(t *testing.T) {
	w := actorstest.New(t, register.Behavior())
	id := actors.ActorID{Kind: "register", Key: "r"}
	for i, step := range []struct {
		request proto.Message
		want    proto.Message
		changed bool
	}{
		{&pb.ReadRequest{}, &pb.ReadReply{}, false},
		// A new register holds the empty string and is not found.
		{&pb.CompareAndSwapRequest{Expected: "x", Value: "y"}, &pb.CompareAndSwapReply{}, false},
		{&pb.ReadRequest{}, &pb.ReadReply{}, false},
		{&pb.CompareAndSwapRequest{Value: "a"}, &pb.CompareAndSwapReply{Swapped: true, Value: "a"}, true},
		{&pb.ReadRequest{}, &pb.ReadReply{Value: "a", Version: 1, Found: true}, false},
		// A failed swap returns the current value.
		{&pb.CompareAndSwapRequest{Value: "b"}, &pb.CompareAndSwapReply{Value: "a"}, false},
		{&pb.CompareAndSwapRequest{Expected: "a", Value: "b"}, &pb.CompareAndSwapReply{Swapped: true, Value: "b"}, true},
		// Every write creates a version, even with the same or an empty value.
		{&pb.WriteRequest{Value: "b"}, &pb.WriteReply{Version: 3}, true},
		{&pb.CompareAndSwapRequest{Expected: "b", Value: "b"}, &pb.CompareAndSwapReply{Swapped: true, Value: "b"}, true},
		{&pb.WriteRequest{}, &pb.WriteReply{Version: 5}, true},
		{&pb.ReadRequest{}, &pb.ReadReply{Version: 5, Found: true}, false},
	} {
		before := actorstest.State[*pb.Register](w, id)
		got, err := call(t.Context(), w, id.Key, step.request)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(step.want, got, protocmp.Transform()); diff != "" {
			t.Errorf("step %d, %v (-want +got):\n%s", i, step.request, diff)
		}
		if changed := !proto.Equal(before, actorstest.State[*pb.Register](w, id)); changed != step.changed {
			t.Errorf("step %d, %v: got changed %t, want %t", i, step.request, changed, step.changed)
		}
	}
}

// call calls the method that takes this request.
func call(ctx context.Context, c actors.Client, key string, request proto.Message) (proto.Message, error) {
	switch m := request.(type) {
	case *pb.WriteRequest:
		return register.Write.Call(ctx, c, key, m)
	case *pb.CompareAndSwapRequest:
		return register.CompareAndSwap.Call(ctx, c, key, m)
	}
	return register.Read.Call(ctx, c, key, request.(*pb.ReadRequest))
}
