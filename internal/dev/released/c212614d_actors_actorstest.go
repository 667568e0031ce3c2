// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_actorstest "github.com/ringmaster/ringmaster/actors/actorstest"
	messages_runpb "github.com/ringmaster/ringmaster/messages/runpb"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	testing "testing"
)

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(w *actors_actorstest.World, task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) = actors_actorstest.Fake[Req, Rep]
}

var _ func(t testing.TB, workflow *actors.Behavior, file string) *messages_runpb.ReplayReport = actors_actorstest.Replay

func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(w *actors_actorstest.World, id actors.ActorID) S = actors_actorstest.State[S]
}
