// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
)

var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.BucketSpan
