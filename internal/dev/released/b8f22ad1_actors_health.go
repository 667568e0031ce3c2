// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_health "github.com/ringmaster/ringmaster/actors/health"
	messages "github.com/ringmaster/ringmaster/messages"
)

var _ func(master *messages.ReplicaReport) string = actors_health.Blocked

func _(v *actors_health.Input) {
	var _ **messages.Table = &v.Table
	var _ *map[string]*messages.NodeReport = &v.Reports
	var _ *map[string]bool = &v.Fresh
	var _ *[][]string = &v.Plan
	var _ *bool = &v.TrustTable
}

var _ func(in *actors_health.Input) *messages.ClusterHealth = actors_health.Judge
var _ func(v *messages.ClusterHealth, node string, complete bool) (missing int, why string) = actors_health.Lacks

func _(v *actors_health.Master) {
	var _ *string = &v.Node
	var _ **messages.ReplicaReport = &v.Report
}

var _ func(reports map[string]*messages.NodeReport) map[uint64]actors_health.Master = actors_health.Masters
var _ func(n int) string = actors_health.Missing
var _ func(table *messages.Table, id string) bool = actors_health.Replaced
