//go:build linux

package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/ringmaster/ringmaster/internal/dev/writebench/tpcc"
)

// tpccConnections is less than tpcc.Terminals, because fewer connections serve PostgreSQL better under contention.
const tpccConnections = 16

// tpccOnPostgres runs the stored procedures at PostgreSQL's default isolation, "read committed".
func tpccOnPostgres(ctx context.Context, o options, c *cluster) (result, error) {
	conn, err := pgx.Connect(ctx, postgresURL(c.addresses[0]))
	if err != nil {
		return result{}, err
	}
	defer func() { _ = conn.Close(ctx) }()
	if err := fillPostgres(ctx, conn, tpcc.Schema()); err != nil {
		return result{}, err
	}
	bench := pgbenchRun{connections: tpccConnections, flags: []string{"--max-tries=10"}} // it retries after a deadlock
	for _, t := range tpcc.Mix {
		if err := bench.addScript(c, t.Procedure, t.Script(), t.Percent); err != nil {
			return result{}, err
		}
	}
	figures, err := bench.measureWarm(ctx, o, c)
	if err != nil {
		return result{}, err
	}
	var broken int
	err = conn.QueryRow(ctx, "SELECT count(*) FROM inconsistent").Scan(&broken)
	if err == nil && broken > 0 {
		err = fmt.Errorf("%d warehouses or districts break a consistency condition", broken)
	}
	return figures, err
}
