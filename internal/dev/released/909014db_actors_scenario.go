// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
)

var _ func(c actors_scenario.Client, actor actors.ActorID, caller actors.Caller, request google_golang_org_protobuf_proto.Message) (actors_scenario.Member, error) = actors_scenario.Join

func _(v actors_scenario.Member) {
	var _ func() = v.Drop
	var _ func() string = v.ID
	var _ func() = v.Leave
	var _ func() bool = v.Present
	var _ func() = v.Reconnect
	var _ actors_scenario.Member = interface {
		Drop()
		ID() string
		Leave()
		Present() bool
		Reconnect()
	}(nil)
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors_scenario.Fake = actors_scenario.Task[Req, Rep]
}
