package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// hostTimeout is how long a host may take to connect, or to answer a ping, before the next one is tried.
const hostTimeout = 5 * time.Second

// PostgreSQL's error codes.
const (
	readOnlyTransaction = "25006"
	lockNotAvailable    = "55P03"
)

// transaction limits how long the adapter waits for locks, and keeps them if its machine freezes. The settings are local,
// because a pooler such as PgBouncer shares sessions.
var transaction = pgx.TxOptions{BeginQuery: `
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL application_name = 'ringmaster-mirror';
SET LOCAL lock_timeout = '10s';
SET LOCAL idle_in_transaction_session_timeout = '15s'`}

// endFrozen ends the transactions of adapters that froze in the middle of a statement. PostgreSQL does not consider them idle.
const endFrozen = `
SELECT pg_terminate_backend(pid) FROM pg_stat_activity
WHERE application_name = 'ringmaster-mirror' AND datname = current_database() AND xact_start IS NOT NULL
	AND wait_event_type = 'Client' AND state_change < now() - interval '15s'`

// connect returns a pool of connections to the primary among the hosts of a connection string.
func connect(ctx context.Context, database string) (*pgxpool.Pool, error) {
	cfg, err := pgxpool.ParseConfig(database)
	if err != nil {
		return nil, fmt.Errorf("-database: %w", err)
	}
	cfg.PingTimeout = cmp.Or(cfg.PingTimeout, hostTimeout)
	conn := cfg.ConnConfig
	conn.RuntimeParams["client_encoding"] = "UTF8"
	conn.ConnectTimeout = cmp.Or(conn.ConnectTimeout, hostTimeout)
	conn.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	if conn.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement {
		conn.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe // a named statement exists in only one of a pooler's sessions
	}
	pool, err := pgxpool.NewWithConfig(context.WithoutCancel(ctx), cfg)
	if err != nil {
		return nil, fmt.Errorf("-database: %w", err)
	}
	var encoding string
	if err := pool.QueryRow(ctx, "SHOW server_encoding").Scan(&encoding); err != nil {
		return nil, fmt.Errorf("connect to PostgreSQL: %w", err)
	}
	if encoding != "UTF8" {
		return nil, fmt.Errorf("the database has the encoding %s; create one with UTF8", encoding)
	}
	return pool, nil
}

// prepareRetry removes the cause of an error if the next attempt would fail for it again.
func prepareRetry(ctx context.Context, pool *pgxpool.Pool, cause error) {
	e, ok := errors.AsType[*pgconn.PgError](cause)
	if !ok {
		return
	}
	switch e.Code {
	case readOnlyTransaction:
		pool.Reset() // the primary has moved
	case lockNotAvailable:
		// The node may have stopped waiting for this request.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		if _, err := pool.Exec(ctx, endFrozen); err != nil {
			slog.Warn("cannot end the transactions of frozen adapters", "error", err)
		}
	}
}

// inClass reports whether an error is from PostgreSQL, and has a code in one of the classes.
func inClass(err error, classes ...string) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.ContainsFunc(classes, func(class string) bool { return strings.HasPrefix(e.Code, class) })
}

// The classes of errors with which an index, a constraint, a generated column or a trigger rejects a row.
const (
	dataException       = "22"
	constraintViolation = "23"
	limitExceeded       = "54"
	raisedByFunction    = "P0"
)

func rejectsRow(err error) bool {
	return inClass(err, dataException, constraintViolation, limitExceeded, raisedByFunction)
}

// reason describes an error for the cluster's operators, without the messages that may quote a row.
func reason(err error) string {
	e, ok := errors.AsType[*pgconn.PgError](err)
	switch {
	case !ok:
		return err.Error()
	case inClass(err, dataException, raisedByFunction):
		return fmt.Sprintf("PostgreSQL rejected a value (SQLSTATE %s); see the adapter's log", e.Code)
	}
	return "PostgreSQL: " + e.Message
}
