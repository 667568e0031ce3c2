package chaos

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// TestPointInTimeRecovery runs bank transfers through kills, splits, moves and an outage of the store, and destroys
// the cluster. It then restores the newest time and random earlier ones.
func TestPointInTimeRecovery(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("it takes minutes: make long, or set LONG=1")
	}
	program := testkit.Build(t, "cmd/ringmaster")
	key := filepath.Join(t.TempDir(), "key")
	store := s3test.Start(t)
	location := store.Location("bank")
	c := startBackingUp(t, program, program)
	c.do(os.WriteFile(key, []byte(s3test.Identity+"\n"), 0o600))
	payments := c.pay()
	c.command("backup", "schedule", "set", location, "--every", "24h", "--log-every", "5s", "--recipient", s3test.Recipient)
	first := c.archivedUpTo(time.Now())

	c.killAndRestart("n1")
	c.archivedUpTo(time.Now())

	// The groups split and move while the store is down, so the new masters lack the entries that the archive needs.
	store.SetFault(s3test.Down)
	c.until("an upload to fail", func(v *backups.View) bool { return v.Archive.Problem != "" })
	groups := c.groups()
	_, err := c.p.Grow(c.ctx)
	c.do(err)
	c.wait("the groups to split", func() bool { return c.groups() > groups })
	c.whole("the cluster with a fourth node")
	c.killAndRestart("n2")
	store.SetFault(nil)
	c.archivedUpTo(time.Now())

	c.do(c.p.Shrink(c.ctx, "n3"))
	c.killAndRestart("n4")
	c.archivedUpTo(time.Now())
	if v := c.until("the view", func(*backups.View) bool { return true }); len(v.Archive.Gaps) > 0 || len(v.Backups) != 1 {
		t.Fatalf("got the gaps %v and %d backups, want one backup and an archive without gaps", v.Archive.Gaps, len(v.Backups))
	}
	paid := payments.count.Load() + rand.Int64N(1000) // to end anywhere in an interval
	c.wait("more payments", func() bool { return payments.count.Load() > paid })
	payments.stop()
	c.do(c.p.Close())
	destroyed := time.Now()
	c.do(os.RemoveAll(c.p.cfg.Dir))

	restore := func(at string) (reached time.Time) {
		t.Run(at, func(t *testing.T) {
			restored := startCluster(t, program, ProcessConfig{Program: program, Nodes: 1, Replicas: 1})
			out := restored.command("restore", location, "--at", at, "--identity-file", key)
			reached, err = time.Parse("2006-01-02 15:04:05.999 MST", reachedTime.FindStringSubmatch(out)[1])
			restored.do(err)
			restored.checkPayments(payments, reached)
		})
		return reached
	}
	latest := restore("latest")
	t.Logf("the restore lacks the last %v of %v", destroyed.Sub(latest), destroyed.Sub(first))
	if destroyed.Sub(latest) > 10*time.Second {
		t.Fatal("want at most 10 s")
	}
	for range 20 {
		at := first.Add(rand.N(latest.Sub(first))).Truncate(time.Millisecond)
		if reached := restore(at.UTC().Format(time.RFC3339Nano)); at.Sub(reached) > time.Second || reached.After(at) {
			t.Errorf("asked for %v, and reached %v", at, reached)
		}
	}
}

var reachedTime = regexp.MustCompile(`reached .*?([-0-9]+ [0-9:.]+ UTC)`)

// archivedUpTo waits until the recovery point has passed a time, and returns it.
func (c *backingUp) archivedUpTo(t time.Time) time.Time {
	c.t.Helper()
	return c.until("the archive to catch up", func(v *backups.View) bool {
		return v.Archive != nil && v.Archive.RecoveryPoint.After(t)
	}).Archive.RecoveryPoint
}

func (c *backingUp) killAndRestart(node string) {
	c.t.Helper()
	c.do(c.p.Kill(node))
	c.do(c.p.Start(c.ctx, node))
	c.whole("the cluster after the kill of " + node)
}
