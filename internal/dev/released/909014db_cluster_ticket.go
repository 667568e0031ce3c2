// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_ticket "github.com/ringmaster/ringmaster/cluster/ticket"
	time "time"
)

func _(v *cluster_ticket.Grant) {
	var _ *string = &v.Kind
	var _ *[]string = &v.Keys
	var _ *[]string = &v.KeyPrefixes
	var _ *[]string = &v.Methods
	var _ *bool = &v.ReadState
}
func _(v *cluster_ticket.Ticket) {
	var _ *actors.ActorID = &v.Actor
	var _ *[]string = &v.Methods
	var _ *bool = &v.ReadState
	var _ *string = &v.Subject
	var _ *map[string][]string = &v.Claims
	var _ *time.Duration = &v.Lifetime
	var _ *[]string = &v.Kinds
	var _ *[]string = &v.Keys
	var _ *[]string = &v.KeyPrefixes
	var _ *[]cluster_ticket.Grant = &v.Grants
}
