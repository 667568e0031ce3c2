// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_client_wire "github.com/ringmaster/ringmaster/cluster/client/wire"
	messages "github.com/ringmaster/ringmaster/messages"
	io "io"
)

var _ func(buf []byte, c *messages.Call) ([]byte, error) = cluster_client_wire.AppendCall
var _ func(buf []byte, r *messages.Reply) ([]byte, error) = cluster_client_wire.AppendReply
var _ func(buf []byte, r *messages.Route) ([]byte, error) = cluster_client_wire.AppendRoute
var _ func(key string) string = cluster_client_wire.BareKey
var _ func(buf []byte) (out []byte, at int) = cluster_client_wire.BeginFrame
var _ func(r *messages.Reply) *messages.Reply = cluster_client_wire.CheckReplay
var _ func(body []byte, visit func(*messages.Call)) error = cluster_client_wire.DecodeCalls
var _ func(body []byte, reply func(*messages.Reply), route func(*messages.Route)) error = cluster_client_wire.DecodeReplies
var _ func(buf []byte, at int) = cluster_client_wire.EndFrame
var _ = &cluster_client_wire.ErrFrameTooLarge

func _(v *cluster_client_wire.FrameReader) {
	var _ func() ([]byte, error) = v.Next
}

var _ func(kind string, key string, idempotencyKey string) []byte = cluster_client_wire.KeyAlias
var _ func(kind string, key string, idempotencyKey string) *messages.RequestID = cluster_client_wire.KeyRequestID

const _ = cluster_client_wire.LinkPath
const _ = cluster_client_wire.LinkProtocol

var _ func(in io.Reader, bytesMax int) *cluster_client_wire.FrameReader = cluster_client_wire.NewFrameReader

const _ = cluster_client_wire.SessionBytes
