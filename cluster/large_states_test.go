package cluster

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Large states are in value files. They must survive kills, reach a replica that needs a snapshot,
// pass an audit, and be in a backup.
func TestLargeStatesSurvive(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testLargeStatesSurvive)
}

func testLargeStatesSurvive(t *testing.T) {
	const keys = 24
	ctx := t.Context()
	book := &receiptBook{}
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{register.Behavior()}
	cfg.Partitions = 2
	empty := cfg
	cfg.Dir = t.TempDir()
	cfg.ReplicaLimits = replica.Limits{LogBytes: 100_000, LogBytesMax: 200_000, FlushTicks: 2}
	// An odd round changes only the end, which the log stores as a delta.
	value := func(key, round int) string {
		return strings.Repeat(fmt.Sprint(key, ".", round/2), 500*(key+1)) + fmt.Sprint(round)
	}
	write := func(l *Local, round int) {
		var all sync.WaitGroup
		for key := range keys {
			all.Go(func() {
				var r actors.Receipt
				request := &registerpb.WriteRequest{Value: value(key, round)}
				if _, err := register.Write.Call(ctx, l.Node("n1").Client(), fmt.Sprint(key), request, actors.WithReceipt(&r)); err != nil {
					t.Error(err)
				}
				book.add(r)
			})
		}
		all.Wait()
	}
	check := func(l *Local, round int) {
		t.Helper()
		for key := range keys {
			got, err := register.Read.Call(ctx, l.Node("n1").Client(), fmt.Sprint(key), &registerpb.ReadRequest{})
			if err != nil || got.GetValue() != value(key, round) {
				t.Fatalf("register %d has %d bytes, but not those of round %d: %v", key, len(got.GetValue()), round, err)
			}
		}
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	l := startLocal(t, 3, cfg)
	write(l, 0)
	must(l.Kill("n3"))
	for round := 1; round <= 4; round++ {
		write(l, round)
	}
	must(l.Restart(ctx, "n3"))
	ready(t, l)
	write(l, 5)
	must(l.Kill("n1", "n2", "n3"))

	var dirs []string
	for _, name := range []string{"n1", "n2", "n3"} {
		dirs = append(dirs, filepath.Join(cfg.Dir, name))
	}
	if files, _ := filepath.Glob(filepath.Join(dirs[0], storeDir, "*.val")); len(files) == 0 {
		t.Error("the node has no value files")
	}
	report, err := Audit(dirs, book.all)
	must(err)
	if !report.Sound() {
		t.Errorf("violations %q, open %q", report.Violations, report.Open)
	}

	l = startLocal(t, 3, cfg)
	check(l, 5)
	path := filepath.Join(t.TempDir(), "backup")
	_, err = operatorOf(t, l).Backup(ctx, BackupConfig{Path: path})
	must(err)
	restored := startLocal(t, 1, empty)
	_, err = operatorOf(t, restored).Restore(ctx, RestoreConfig{Path: path})
	must(err)
	check(restored, 5)
}
