//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/jackc/pgx/v5"

	"github.com/ringmaster/ringmaster/internal/dev/writebench/tpcc"
)

// tpccPostgres keeps all tables in its cache, and has room for the log of a run, so that no checkpoint slows it.
var tpccPostgres = postgresWith("shared_buffers=512MB", "max_wal_size=4GB")

// tpccConnections is less than tpcc.Terminals, because fewer connections serve PostgreSQL better under contention.
const tpccConnections = 16

// tpccOnPostgres runs the stored procedures at PostgreSQL's default isolation, "read committed".
func tpccOnPostgres(ctx context.Context, o options, c *cluster) (result, error) {
	conn, err := pgx.Connect(ctx, postgresURL(c.addresses[0]))
	if err != nil {
		return result{}, err
	}
	defer func() { _ = conn.Close(ctx) }()
	for _, sql := range []string{tpcc.Schema(), "VACUUM ANALYZE"} { // VACUUM can't share a transaction
		if _, err := conn.Exec(ctx, sql); err != nil {
			return result{}, fmt.Errorf("fill the tables: %w", err)
		}
	}
	bench := pgbenchRun{connections: tpccConnections, flags: []string{"--max-tries=10"}} // it retries after a deadlock
	for _, t := range tpcc.Mix {
		script := filepath.Join(c.dir, t.Procedure+".sql")
		if err := os.WriteFile(script, []byte(t.Script()), 0o600); err != nil {
			return result{}, err
		}
		bench.flags = append(bench.flags, fmt.Sprintf("--file=%s@%d", script, t.Percent))
	}
	if o.warmup > 0 {
		if _, err := bench.measure(ctx, o, c, o.warmup); err != nil {
			return result{}, err
		}
	}
	figures, err := bench.measure(ctx, o, c, o.duration)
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
