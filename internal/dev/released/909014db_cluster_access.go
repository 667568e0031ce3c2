// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	time "time"
)

func _(v *cluster_access.Entry) {
	var _ *time.Time = &v.Time
	var _ *string = &v.Identity
	var _ *string = &v.Address
	var _ *string = &v.Action
	var _ *string = &v.Target
	var _ *string = &v.Result
	var _ *string = &v.Cause
	var _ *string = &v.Repair
	var _ *int = &v.Actors
	var _ *int = &v.Omitted
}
func _(v *cluster_access.Identity) {
	var _ *string = &v.Name
	var _ *[]string = &v.Roles
	var _ *[]string = &v.Kinds
	var _ *[]string = &v.Methods
	var _ *bool = &v.ReadState
	var _ *bool = &v.Node
	var _ *map[string][]string = &v.Claims
	var _ *string = &v.User
	var _ *[]string = &v.Keys
	var _ *[]string = &v.KeyPrefixes
	var _ *[]*cluster_access.Identity = &v.Grants
	var _ *string = &v.TicketKey
	var _ func(p cluster_access.Permission, kind string, method string) bool = v.Allows
	var _ func(p cluster_access.Permission, id actors.ActorID, method string) bool = v.AllowsActor
	var _ func() bool = v.EndUser
	var _ func(p cluster_access.Permission) bool = v.Has
	var _ func() string = v.HeaderText
	var _ func(p cluster_access.Permission, kind string, method string) string = v.Lacks
	var _ func(p cluster_access.Permission, id actors.ActorID, method string) string = v.LacksActor
	var _ func() cluster_access.Permission = v.Permissions
	var _ func(now time.Time) bool = v.Valid
}
