// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
)

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors_scenario.Fake = actors_scenario.Task[Req, Rep]
}
