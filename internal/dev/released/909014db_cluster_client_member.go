// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_client_member "github.com/ringmaster/ringmaster/cluster/client/member"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
)

func _(v *cluster_client_member.Config) {
	var _ *[]string = &v.Nodes
	var _ *func() *crypto_tls.Config = &v.TLS
	var _ *func(context.Context) (string, error) = &v.Token
}

var _ = &cluster_client_member.ErrLeft
var _ = &cluster_client_member.ErrNotMember

func _[M google_golang_org_protobuf_proto.Message](v *cluster_client_member.Heard[M]) {
	var _ *M = &v.Message
	var _ *string = &v.Member
	var _ *string = &v.Caller
}
func _[Req google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, cfg cluster_client_member.Config, join actors.Command[Req, *actors.Rights], key string, request Req) (*cluster_client_member.Member, error) = cluster_client_member.Join[Req]
}
func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, m *cluster_client_member.Member, broadcast actors.Broadcast[M]) <-chan cluster_client_member.Heard[M] = cluster_client_member.Listen[M]
}
func _(v *cluster_client_member.Member) {
	var _ func() <-chan struct{} = v.Done
	var _ func() error = v.Err
	var _ func() string = v.ID
	var _ func(ctx context.Context) error = v.Leave
	var _ func(ctx context.Context, work func(context.Context) error) error = v.WhileConnected
}
func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func(m *cluster_client_member.Member, broadcast actors.Broadcast[M], msg M) error = cluster_client_member.Send[M]
}
