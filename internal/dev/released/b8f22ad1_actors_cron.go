// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_cron "github.com/ringmaster/ringmaster/actors/cron"
	time "time"
)

const _ = actors_cron.BytesMax

var _ func(expression string, zone string) (*actors_cron.Schedule, error) = actors_cron.Parse
var _ func(expression string, zone string) (*actors_cron.Schedule, error) = actors_cron.ParseStored

func _(v *actors_cron.Schedule) {
	var _ func() string = v.Expression
	var _ func(after time.Time) time.Time = v.Next
	var _ func() *time.Location = v.Zone
}
