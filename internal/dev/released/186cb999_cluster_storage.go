// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	cluster_storage "github.com/ringmaster/ringmaster/cluster/storage"
)

var _ func(cfg cluster_storage.Config) (store actors_replica_rows.Store, closeStore func() error, err error) = cluster_storage.OpenRows
