// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_client "github.com/ringmaster/ringmaster/cluster/client"
	cluster_client_directory "github.com/ringmaster/ringmaster/cluster/client/directory"
	messages "github.com/ringmaster/ringmaster/messages"
	iter "iter"
	log_slog "log/slog"
	time "time"
)

func _(v *cluster_client.Client) {
	var _ func() = v.Close
	var _ func() (id string, partitions uint32) = v.Cluster
	var _ func(ctx context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(ctx context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func(call *messages.Call, done func(*messages.Reply)) = v.Go
	var _ func(call *messages.Call, done func(*messages.Reply)) = v.GoFirst
	var _ func(ctx context.Context, kind string) ([]cluster_client_directory.Index, error) = v.Indexes
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(ctx context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
}

var _ func(ctx context.Context, addrs []string, opts ...cluster_client.Option) (*cluster_client.Client, error) = cluster_client.Dial
var _ = &cluster_client.ErrUnreachable
var _ func(n cluster_client.Node, opts ...cluster_client.Option) *cluster_client.Client = cluster_client.InProcess

func _(v *cluster_client.Interceptor) {
}
func _(v *cluster_client.Invoker) {
}
func _(v cluster_client.Node) {
	var _ func() *messages.Route = v.Route
	var _ func(call *messages.Call, done func(*messages.Reply)) = v.Submit
	var _ cluster_client.Node = interface {
		Route() *messages.Route
		Submit(call *messages.Call, done func(*messages.Reply))
	}(nil)
}
func _(v *cluster_client.Option) {
}

var _ func(current func() *crypto_tls.Config) cluster_client.Option = cluster_client.WithCurrentTLS
var _ func(current func() (string, error)) cluster_client.Option = cluster_client.WithCurrentToken
var _ func() cluster_client.Option = cluster_client.WithFailFast
var _ func(interceptors ...cluster_client.Interceptor) cluster_client.Option = cluster_client.WithInterceptor
var _ func(l *log_slog.Logger) cluster_client.Option = cluster_client.WithLogger
var _ func(c *crypto_tls.Config) cluster_client.Option = cluster_client.WithTLS
var _ func(d time.Duration) cluster_client.Option = cluster_client.WithTimeout
var _ func(token string) cluster_client.Option = cluster_client.WithToken
