//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/ringmaster/ringmaster/cluster/webhook"
)

// openMirror takes further settings for the connection string.
func (s *site) openMirror(settings string) (m *mirror) {
	eventually(s.t, func() (err error) {
		m, err = openMirror(s.t.Context(), s.pool.Config().ConnString()+" "+settings, "ringmaster")
		return err
	})
	s.t.Cleanup(m.pool.Close)
	return m
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s *site) sql(statement string) {
	s.t.Helper()
	_, err := s.pool.Exec(s.t.Context(), statement)
	must(s.t, err)
}

// nthPut returns a batch with the nth change of a partition.
func nthPut(n int) *batch {
	return &batch{"note", []*change{{eventType: webhook.StatePut, key: fmt.Sprint("private", n), Change: webhook.Change{
		Partition: 1, Version: fmt.Sprint("1-", n), PreviousCheckpoint: fmt.Sprint(n - 1), Checkpoint: fmt.Sprint(n),
	}}}}
}

func TestFrozenAdapterLosesItsLock(t *testing.T) {
	t.Parallel()
	for _, inStatement := range []bool{false, true} {
		t.Run(fmt.Sprint("inStatement=", inStatement), func(t *testing.T) {
			t.Parallel()
			m := newSite(t).openMirror("")
			must(t, m.store(t.Context(), nthPut(1)))
			frozen, err := m.pool.BeginTx(t.Context(), transaction)
			must(t, err)
			defer frozen.Rollback(t.Context())
			_, err = newTables(m.schema, "note").lockProgress(t.Context(), frozen, 1)
			must(t, err)
			if wire := frozen.Conn().PgConn().Frontend(); inStatement {
				wire.Send(&pgproto3.Parse{Query: "SELECT 1"})
				must(t, wire.Flush())
			}
			eventually(t, func() error { return m.store(t.Context(), nthPut(2)) })
		})
	}
}

func TestAdapterFollowsThePrimary(t *testing.T) {
	t.Parallel()
	old := newSite(t)
	next := newSite(t)
	m := old.openMirror(fmt.Sprintf("host=127.0.0.1,127.0.0.1 port=%d,%d",
		old.pool.Config().ConnConfig.Port, next.pool.Config().ConnConfig.Port))
	must(t, m.store(t.Context(), nthPut(1)))
	old.sql("ALTER SYSTEM SET default_transaction_read_only = on")
	old.sql("SELECT pg_reload_conf()")
	const readOnly = "SELECT WHERE current_setting('transaction_read_only')::bool"
	eventually(t, func() error { return m.pool.QueryRow(t.Context(), readOnly).Scan() })
	eventually(t, func() error { return m.store(t.Context(), nthPut(2)) })
	must(t, next.pool.QueryRow(t.Context(), "SELECT FROM ringmaster.note WHERE key = 'private2'").Scan())
}

func TestAdaptersShareOneSessionOfPgBouncer(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir, err := os.MkdirTemp("", "pgbouncer") //nolint:usetesting // other users can't enter t.TempDir
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	_, port, _ := strings.Cut(s.address(), ":")
	config := filepath.Join(dir, "pgbouncer.ini")
	must(t, os.WriteFile(config, fmt.Appendf(nil, `[databases]
postgres = host=127.0.0.1 port=%d user=test
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %s
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 1
`, s.pool.Config().ConnConfig.Port, port), 0o644))
	startProcess(t, "pgbouncer", syscall.SIGKILL, func() *exec.Cmd {
		c := exec.Command(serverProgram(t, "pgbouncer"), config)
		c.SysProcAttr = serverUser(t, dir)
		c.Dir = dir
		return c
	})
	adapters := []*mirror{s.openMirror("port=" + port), s.openMirror("port=" + port)}
	for n := 1; n <= 4; n++ {
		must(t, adapters[n%2].store(t.Context(), nthPut(n)))
	}
}

func TestReasonQuotesNoRow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	m := s.openMirror("")
	must(t, m.store(t.Context(), nthPut(1)))
	for check, want := range map[string]string{"key = ''": `constraint "mine"`, "key::int > 0": "SQLSTATE 22P02"} {
		s.sql("ALTER TABLE ringmaster.note DROP CONSTRAINT IF EXISTS mine, ADD CONSTRAINT mine CHECK (" + check + ") NOT VALID")
		err := m.store(t.Context(), nthPut(2))
		if !rejectsRow(err) || !strings.Contains(reason(err), want) || strings.Contains(reason(err), "private") {
			t.Errorf("%s: got %v, want a rejection whose reason has %q and no key", check, err, want)
		}
	}
}

func TestCheckpointsInTheTablesOfAnOlderAdapter(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	must(t, s.openMirror("").store(t.Context(), nthPut(1)))
	s.sql("ALTER TABLE ringmaster._progress DROP checkpoint, DROP checkpoint_version")
	m := s.openMirror("")
	must(t, m.store(t.Context(), nthPut(2)))
	if err := m.store(t.Context(), nthPut(2)); !errors.Is(err, checkpointError("2")) {
		t.Errorf("a repeat: got %v, want the stored checkpoint", err)
	}
	without := nthPut(2)
	without.changes[0].PreviousCheckpoint = ""
	if err := m.store(t.Context(), without); !errors.Is(err, errOutOfStep) {
		t.Errorf("a batch without a checkpoint: got %v, want a new copy", err)
	}
	s.sql("UPDATE ringmaster._progress SET version = '1-3'") // as the older adapter would
	must(t, m.store(t.Context(), nthPut(4)))
}
