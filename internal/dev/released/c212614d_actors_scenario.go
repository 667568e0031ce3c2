// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
)

var _ func(name string, kind string, check func(c actors_scenario.Client, key string) error) actors_scenario.Invariant = actors_scenario.EachActor

func _(v *actors_scenario.Invariant) {
	var _ *string = &v.Name
	var _ *func(c actors_scenario.Client) error = &v.Check
	var _ *bool = &v.Always
	var _ *bool = &v.Restored
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors_scenario.Fake = actors_scenario.Task[Req, Rep]
}
