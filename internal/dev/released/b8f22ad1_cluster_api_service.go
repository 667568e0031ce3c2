// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	connectrpc_com_connect "connectrpc.com/connect"
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_api_service "github.com/ringmaster/ringmaster/cluster/api/service"
	net_http "net/http"
)

func _(v *cluster_api_service.Endpoint) {
	var _ *actors.ServiceMethod = &v.ServiceMethod
	var _ **actors.Method = &v.Method
	var _ *string = &v.KeyHeader
	var _ *func(context.Context, *cluster_api_service.Request) ([]byte, error) = &v.Call
	var _ *func([]byte) ([]byte, error) = &v.ReplyJSON
	var _ *func(error) *connectrpc_com_connect.Error = &v.Error
	var _ *func([]byte) ([]byte, error) = &v.JSONText
	var _ func(options ...connectrpc_com_connect.HandlerOption) net_http.Handler = v.Handler
	var _ func(ctx context.Context, request []byte, header net_http.Header, responseHeader net_http.Header) ([]byte, error) = v.ServeBinary
	var _ func(follow func(ctx context.Context, r *cluster_api_service.Request, json bool, send func(reply []byte) error) error, options ...connectrpc_com_connect.HandlerOption) net_http.Handler = v.StreamHandler
}
