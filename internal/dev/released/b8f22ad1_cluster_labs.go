// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_labs "github.com/ringmaster/ringmaster/cluster/labs"
	net_http "net/http"
)

var _ func(l *cluster_labs.Lab, seed uint64, r *cluster_labs.Recording, pages net_http.Handler, onStep func(cluster_labs.Step)) *cluster_labs.Player = cluster_labs.NewPlayer
