// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_hostport "github.com/ringmaster/ringmaster/cluster/hostport"
)

var _ = &cluster_hostport.ErrUnreachable
var _ func(texts []string, secure bool) ([]string, error) = cluster_hostport.List
