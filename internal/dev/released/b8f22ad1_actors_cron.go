// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_cron "github.com/ringmaster/ringmaster/actors/cron"
)

var _ func(expression string, zone string) (*actors_cron.Schedule, error) = actors_cron.ParseStored
