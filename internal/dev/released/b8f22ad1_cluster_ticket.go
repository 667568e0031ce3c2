// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_ticket "github.com/ringmaster/ringmaster/cluster/ticket"
	time "time"
)

var _ func(token string, t cluster_ticket.Ticket) (string, error) = cluster_ticket.Issue

func _(v *cluster_ticket.Ticket) {
	var _ *actors.ActorID = &v.Actor
	var _ *[]string = &v.Methods
	var _ *bool = &v.ReadState
	var _ *string = &v.Subject
	var _ *map[string][]string = &v.Claims
	var _ *time.Duration = &v.Lifetime
}
