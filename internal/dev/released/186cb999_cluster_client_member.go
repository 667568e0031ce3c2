// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_client_member "github.com/ringmaster/ringmaster/cluster/client/member"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
)

func _[Req google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, cfg cluster_client_member.Config, join actors.Command[Req, *actors.Rights], key string, request Req) (*cluster_client_member.Member, error) = cluster_client_member.Join[Req]
}
func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, m *cluster_client_member.Member, broadcast actors.Broadcast[M]) <-chan cluster_client_member.Heard[M] = cluster_client_member.Listen[M]
}
func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func(m *cluster_client_member.Member, broadcast actors.Broadcast[M], msg M) error = cluster_client_member.Send[M]
}
