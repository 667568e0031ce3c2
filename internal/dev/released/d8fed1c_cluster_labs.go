// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_labs "github.com/ringmaster/ringmaster/cluster/labs"
	cluster_overview "github.com/ringmaster/ringmaster/cluster/overview"
	net_http "net/http"
	time "time"
)

var _ func() []*cluster_labs.Lab = cluster_labs.All
var _ func(name string) *cluster_labs.Lab = cluster_labs.Find

func _(v *cluster_labs.Frame) {
	var _ *time.Duration = &v.At
	var _ *cluster_overview.Snapshot = &v.Snapshot
}
func _(v *cluster_labs.Lab) {
	var _ *string = &v.Name
	var _ *string = &v.Title
	var _ func(seed uint64) (*cluster_labs.Recording, error) = v.Run
}

var _ func() []string = cluster_labs.Names
var _ func(l *cluster_labs.Lab, seed uint64, r *cluster_labs.Recording, pages net_http.Handler, told func(cluster_labs.Step)) *cluster_labs.Player = cluster_labs.NewPlayer

func _(v *cluster_labs.Player) {
	var _ func(w net_http.ResponseWriter, r *net_http.Request) = v.ServeHTTP
	var _ func(done <-chan struct{}) = v.Tell
}
func _(v *cluster_labs.Recording) {
	var _ *[]cluster_labs.Step = &v.Steps
	var _ *[]cluster_labs.Frame = &v.Frames
}
func _(v *cluster_labs.Step) {
	var _ *time.Duration = &v.At
	var _ *string = &v.Text
	var _ func() string = v.String
}
