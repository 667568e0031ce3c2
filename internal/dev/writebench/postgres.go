//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/ringmaster/ringmaster/internal/load"
)

// postgres is a primary and one synchronous standby, without automatic failover.
var postgres = postgresWith()

// postgresWith returns PostgreSQL with further settings, as NAME=VALUE.
func postgresWith(settings ...string) *system {
	start := func(ctx context.Context, o options, c *cluster) error { return startPostgres(ctx, o, c, settings) }
	return &system{name: "PostgreSQL", start: start, forks: true}
}

// postgresConnections limits the pool. Each connection is a process, so more of them are slower.
const postgresConnections = 64

func postgresURL(address string) string {
	return "postgres://bench@" + address + "/postgres?sslmode=disable"
}

func startPostgres(ctx context.Context, o options, c *cluster, settings []string) error {
	if err := runAsServerUser(c); err != nil {
		return err
	}
	addresses := c.listeners(0)
	primary := filepath.Join(c.dir, nodeNames[0])
	standby := filepath.Join(c.dir, nodeNames[1])
	prepare := func(program string, args ...string) error {
		cmd := exec.CommandContext(ctx, filepath.Join(o.postgres, program), args...)
		cmd.Dir, cmd.SysProcAttr = c.dir, &syscall.SysProcAttr{Credential: c.owner}
		if output, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", program, err, output)
		}
		return nil
	}
	serve := func(node int, data string) error {
		host, port, _ := strings.Cut(addresses[node], ":")
		args := []string{"-D", data, "-h", host, "-p", port, "-k", "", "-c", "synchronous_standby_names=*"}
		for _, setting := range settings {
			args = append(args, "-c", setting)
		}
		return c.spawn(nodeNames[node], filepath.Join(o.postgres, "postgres"), args...)
	}
	awaitRow := func(query string) error {
		return c.await(ctx, func(ctx context.Context) error {
			conn, err := pgx.Connect(ctx, postgresURL(addresses[0]))
			if err != nil {
				return err
			}
			defer func() { _ = conn.Close(ctx) }()
			return conn.QueryRow(ctx, query).Scan(&c.version)
		})
	}
	c.addresses, c.stopSignal = addresses[:1], syscall.SIGQUIT
	const version = "SELECT split_part(current_setting('server_version'), ' ', 1)"
	for _, step := range []func() error{
		func() error { return prepare("initdb", "-D", primary, "-A", "trust", "-U", "bench", "--no-locale") },
		func() error { return serve(0, primary) },
		func() error { return awaitRow(version) },
		func() error {
			return prepare("pg_basebackup", "-d", postgresURL(addresses[0]), "-D", standby, "-R", "-c", "fast")
		},
		func() error { return serve(1, standby) },
		func() error { return awaitRow(version + " FROM pg_stat_replication WHERE sync_state = 'sync'") },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// runAsServerUser gives a cluster to the user nobody if this program runs as root, which PostgreSQL refuses.
func runAsServerUser(c *cluster) error {
	if os.Getuid() != 0 {
		return nil
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		return err
	}
	uid, errUser := strconv.Atoi(nobody.Uid)
	gid, errGroup := strconv.Atoi(nobody.Gid)
	c.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return errors.Join(errUser, errGroup, os.Chown(c.dir, uid, gid))
}

// transferSQL makes each transfer with one prepared statement. It locks the rows in the order of the index.
func transferSQL(r *run) error {
	pool, err := pgxpool.New(r.ctx, postgresURL(r.addresses[0])+"&pool_max_conns="+strconv.Itoa(postgresConnections))
	if err != nil {
		return err
	}
	r.closeLater(pool.Close)
	_, err = pool.Exec(r.ctx, fmt.Sprintf(`CREATE TABLE accounts (id int PRIMARY KEY, balance bigint CHECK (balance >= 0));
		INSERT INTO accounts SELECT generate_series(0, %d), %d; ANALYZE accounts`, r.keys-1, deposit))
	if err != nil {
		return err
	}
	r.checkTotal(func(ctx context.Context, account int) (balance int64, err error) {
		err = pool.QueryRow(ctx, "SELECT balance FROM accounts WHERE id = $1", account).Scan(&balance)
		return balance, err
	})
	r.startBlocking(func(ctx context.Context, _ int) error {
		from, to := load.Accounts{Count: r.keys}.Transfer()
		_, err := pool.Exec(ctx, `UPDATE accounts SET balance = balance + CASE id WHEN $1 THEN -1 ELSE 1 END
			WHERE id IN (SELECT id FROM accounts WHERE id IN ($1, $2) ORDER BY id FOR UPDATE)`, from, to)
		return err
	})
	return nil
}

// roomyPostgres keeps all tables in its cache, and has room for the log of a run, so that no checkpoint slows it.
var roomyPostgres = postgresWith("shared_buffers=512MB", "max_wal_size=4GB")

// fillPostgres runs the SQL that creates and fills a benchmark's tables.
func fillPostgres(ctx context.Context, conn *pgx.Conn, schema string) error {
	for _, sql := range []string{schema, "VACUUM ANALYZE"} { // VACUUM can't share a transaction
		if _, err := conn.Exec(ctx, sql); err != nil {
			return fmt.Errorf("fill the tables: %w", err)
		}
	}
	return nil
}
