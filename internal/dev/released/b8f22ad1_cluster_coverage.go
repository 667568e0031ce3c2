// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_coverage "github.com/ringmaster/ringmaster/cluster/coverage"
	messages "github.com/ringmaster/ringmaster/messages"
)

func _(v *cluster_coverage.Evidence) {
	var _ *map[string]cluster_coverage.Suspicion = &v.Suspicions
	var _ *map[string]bool = &v.Facts
	var _ func(fact string) = v.Note
	var _ func(s cluster_coverage.Suspicion) = v.Suspect
}
func _(v *cluster_coverage.Method) {
	var _ *int = &v.Ran
	var _ *int = &v.Succeeded
	var _ *map[string]int = &v.Rejected
	var _ *int = &v.Failed
	var _ *int = &v.Panicked
	var _ *string = &v.Error
	var _ *string = &v.ErrorActor
	var _ func(rejection *messages.Rejection) = v.Answer
	var _ func(text string) = v.Fail
	var _ func(text string) = v.Panic
}
func _(v *cluster_coverage.Report) {
	var _ *map[string]*cluster_coverage.Method = &v.Methods
	var _ *map[string]int = &v.Effects
	var _ *map[string]string = &v.Unchecked
	var _ *map[string]int = &v.Warnings
	var _ *[]cluster_coverage.Warning = &v.WarningDetails
	var _ **cluster_coverage.Evidence = &v.Evidence
	var _ *map[string]int = &v.Invariants
	var _ *map[string]int = &v.Steps
	var _ *map[string]int = &v.MadeUp
	var _ *map[string]int = &v.Plans
	var _ func(other *cluster_coverage.Report) = v.Add
	var _ func() []string = v.Basis
	var _ func() []string = v.Checked
	var _ func(effect string) = v.Expect
	var _ func() []string = v.Findings
	var _ func(name string) *cluster_coverage.Method = v.Method
	var _ func() []string = v.Missing
	var _ func() string = v.Scope
	var _ func() string = v.String
	var _ func() []string = v.Table
	var _ func(e cluster_coverage.Evidence) = v.Warn
}
func _(v *cluster_coverage.Suspicion) {
	var _ *cluster_coverage.Warning = &v.Warning
	var _ *int = &v.Needs
	var _ *[]string = &v.Unless
}
func _(v *cluster_coverage.Warning) {
	var _ *string = &v.Code
	var _ *string = &v.Kind
	var _ *string = &v.Handler
	var _ *string = &v.Text
	var _ *string = &v.Fix
	var _ *int = &v.Count
	var _ *string = &v.Actor
	var _ *string = &v.Detail
	var _ *uint64 = &v.Seed
}
