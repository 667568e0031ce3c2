// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
)

var _ func(s actors_replica_rows.Store, group uint64) (uint64, error) = actors_replica.TermInStore
