// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_client_wire "github.com/ringmaster/ringmaster/cluster/client/wire"
)

var _ func(key string) string = cluster_client_wire.BareKey
var _ func(kind string, key string, idempotencyKey string) []byte = cluster_client_wire.KeyAlias
