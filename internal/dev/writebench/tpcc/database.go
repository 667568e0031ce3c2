package tpcc

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
)

// A Database is the warehouses of one layout, on a cluster that has not had this layout before.
type Database struct {
	Client *client.Client
	Layout Layout
	// placed counts the acknowledged new orders.
	placed atomic.Int64
}

// callsMax limits the concurrent calls of forEach.
const callsMax = 256

// forEach calls f concurrently for 1 to n, and returns the first error.
func forEach(n int, f func(i int) error) error {
	var group errgroup.Group
	group.SetLimit(callsMax)
	for i := range n {
		group.Go(func() error { return f(i + 1) })
	}
	return group.Wait()
}

// call runs a command at the owner of a district or an item, and discards the reply.
func (db *Database) call(ctx context.Context, command actors.Command[row, row], warehouse, districtOrItem int, m row) error {
	_, err := command.Call(ctx, db.Client, db.Layout.owner(warehouse, districtOrItem), m)
	return err
}

// read runs a query at the owner of a district or an item.
func (db *Database) read(ctx context.Context, query actors.Query[row, row], warehouse, districtOrItem int, m row) (row, error) {
	return query.Call(ctx, db.Client, db.Layout.owner(warehouse, districtOrItem), m)
}
