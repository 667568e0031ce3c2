// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_coverage "github.com/ringmaster/ringmaster/cluster/coverage"
	messages "github.com/ringmaster/ringmaster/messages"
)

func _(v *cluster_coverage.Method) {
	var _ *int = &v.Ran
	var _ *int = &v.Succeeded
	var _ *map[string]int = &v.Rejected
	var _ *int = &v.Failed
	var _ *int = &v.Panicked
	var _ *string = &v.Error
	var _ func(rejection *messages.Rejection) = v.Answer
	var _ func(text string) = v.Fail
	var _ func(text string) = v.Panic
}

var _ func(behaviors ...*actors.Behavior) *cluster_coverage.Report = cluster_coverage.New

func _(v *cluster_coverage.Report) {
	var _ *map[string]*cluster_coverage.Method = &v.Methods
	var _ *map[string]int = &v.Effects
	var _ *map[string]string = &v.Unchecked
	var _ *map[string]int = &v.Warnings
	var _ func(other *cluster_coverage.Report) = v.Add
	var _ func(effect string) = v.Expect
	var _ func() []string = v.Findings
	var _ func(name string) *cluster_coverage.Method = v.Method
	var _ func() []string = v.Missing
	var _ func() string = v.String
	var _ func() []string = v.Table
}

var _ func(kind string, method string, s *messages.Send) string = cluster_coverage.Send
var _ func(kind string, name string) string = cluster_coverage.Task
var _ func(kind string, method string) string = cluster_coverage.Timer
