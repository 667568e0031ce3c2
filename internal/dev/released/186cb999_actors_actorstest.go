// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_actorstest "github.com/ringmaster/ringmaster/actors/actorstest"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
)

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(w *actors_actorstest.World, task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) = actors_actorstest.Fake[Req, Rep]
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(w *actors_actorstest.World, id actors.ActorID) S = actors_actorstest.State[S]
}
