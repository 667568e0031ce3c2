package cluster

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// A table loses more than its parity can restore. The node cuts out the range, and gets its rows from the other replicas.
func TestLostRangeIsRepairedFromPeers(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testLostRangeIsRepairedFromPeers)
}

func testLostRangeIsRepairedFromPeers(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx := t.Context()
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{register.Behavior()}
	cfg.Dir = t.TempDir()
	cfg.Partitions, cfg.DiskCheckInterval = 1, time.Second
	shortLogs(&cfg)
	l := startLocal(t, 3, cfg)
	values := make([]string, 500)
	for key := range values {
		for len(values[key]) < 3000 { // it stays in a table, and does not compress
			values[key] += rand.Text()
		}
		_, err := register.Write.Call(ctx, l.Node("n3").Client(), fmt.Sprint(key), &registerpb.WriteRequest{Value: values[key]})
		must(err)
	}
	dir := filepath.Join(cfg.Dir, "n3", storeDir)
	// stored returns the values of the replicated rows of the stopped node.
	stored := func() (all []byte, err error) {
		r, err := storage.OpenReader(storage.Config{Dir: dir, Logger: cfg.Logger})
		must(err)
		defer r.Close()
		from, to := rows.ReplicatedSpan()
		err = r.Scan(from, to, func(_, value []byte) error {
			all = append(all, value...)
			return nil
		})
		return all, err
	}
	must(l.Stop(ctx, "n3"))
	must(l.Restart(ctx, "n3")) // a start moves the write-ahead log into a table
	must(l.Stop(ctx, "n3"))

	tables, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	must(err)
	for _, path := range tables {
		data, err := os.ReadFile(path)
		must(err)
		if len(data) > 600<<10 {
			clear(data[200<<10 : 500<<10])
			must(os.WriteFile(path, data, 0o600))
		}
	}
	if _, err := stored(); err == nil {
		t.Fatalf("the replicated rows in %v are still readable", tables)
	}

	must(l.Restart(ctx, "n3"))
	ready(t, l)
	(&bitFlips{Local: l, t: t}).awaitRepair()
	must(l.Stop(ctx, "n3"))
	all, err := stored()
	must(err)
	for key, value := range values {
		if !bytes.Contains(all, []byte(value)) {
			t.Errorf("n3 lacks register %d", key)
		}
	}
}
