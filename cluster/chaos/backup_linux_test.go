package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const (
	backupPayers  = 8
	backupDeposit = 1_000_000_000
)

// TestScheduledBackups runs the backup schedule on real processes.
func TestScheduledBackups(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("it takes minutes: make long, or set LONG=1")
	}
	program := testkit.Build(t, "cmd/ringmaster")
	t.Run("disaster", func(t *testing.T) { backupDisaster(t, program) })
	t.Run("directories that are not shared", func(t *testing.T) { backupToOwnDisks(t, program) })
}

// backupDisaster kills one writer, freezes another, and takes the store away, all under load. Then
// it destroys the cluster and restores the newest backup.
func backupDisaster(t *testing.T, program string) {
	store := s3test.Start(t)
	location := store.Location("bank")
	c := startBackingUp(t, program, program)
	payments := c.pay()
	c.command("backup", "schedule", "set", location, "--every", "2s", "--keep", "3", "--recipient", s3test.Recipient)
	c.goodAfter(0)

	killed, _ := c.catchWriter(store, "partition-00003")
	c.do(c.p.Kill(killed.Node))
	t.Logf("killed %s in attempt %d; then %s wrote a backup", killed.Node, killed.Number, c.goodAfter(killed.Number).Node)
	c.do(c.p.Start(c.ctx, killed.Node))
	c.whole("the cluster after the kill")

	// This writer has verified and confirmed its backup. It wakes up when another has replaced it.
	frozen, release := c.catchWriter(store, "summary.json")
	c.do(c.p.Pause(frozen.Node))
	t.Logf("froze %s in attempt %d; then %s wrote a backup", frozen.Node, frozen.Number, c.goodAfter(frozen.Number).Node)
	release()
	c.do(c.p.Resume(frozen.Node))
	c.whole("the cluster after the freeze")

	for _, fault := range []s3test.Fault{s3test.Down, s3test.Hang} {
		c.outage(store, fault, payments)
	}
	c.wait("only complete backups to remain", func() bool {
		entries, err := backups.List(c.ctx, location)
		return err == nil && len(entries) == 3 && len(store.Uploads()) == 0 && !slices.ContainsFunc(entries, func(e backups.Entry) bool {
			return e.State != backups.Complete || e.Name == killed.Name || e.Name == frozen.Name
		})
	})

	c.catchWriter(store, "partition-00005")
	payments.stop()
	for _, node := range c.p.Nodes() {
		c.do(c.p.Kill(node))
	}
	c.do(os.RemoveAll(c.p.cfg.Dir))
	store.SetFault(nil)
	entries, err := backups.List(c.ctx, location)
	c.do(err)
	newest := entries[slices.IndexFunc(entries, func(e backups.Entry) bool { return e.State == backups.Complete })]

	restored := startBackingUp(t, program, program)
	key := filepath.Join(t.TempDir(), "key")
	objects := store.Keys()
	c.do(os.WriteFile(key, []byte(s3test.Identity+"\n"), 0o600))
	restored.command("restore", location, "--identity-file", key)
	restored.checkPayments(payments, newest.Time)
	if v := restored.view(); v == nil || v.Schedule != nil || !slices.Equal(store.Keys(), objects) {
		t.Errorf("the restored cluster has the view %+v; the store had %q and has %q", v, objects, store.Keys())
	}
}

// backupToOwnDisks gives each node its own directory under one path.
func backupToOwnDisks(t *testing.T, program string) {
	const location = "/proc/self/cwd/backups"
	wrapper := filepath.Join(t.TempDir(), "node")
	// The fifth argument is the data directory.
	if err := os.WriteFile(wrapper,
		fmt.Appendf(nil, "#!/bin/sh\ncd \"$(dirname \"$5\")\" && exec %q \"$@\"\n", program), 0o700); err != nil {
		t.Fatal(err)
	}
	c := startBackingUp(t, wrapper, program)
	if out := c.command("backup", "schedule", "set", location, "--cron", "@yearly", "--keep", "1"); !strings.Contains(out, "not shared") {
		t.Errorf("set does not warn:\n%s", out)
	}
	first := c.goodAfter(0)
	onDisk := func(b *backups.Backup) bool {
		_, err := os.Stat(filepath.Join(c.p.cfg.Dir, b.Node, "backups", b.Name))
		return err == nil
	}
	c.do(c.p.Kill(first.Node))
	c.until("the backup to be unavailable", func(v *backups.View) bool {
		return v.LastGood == nil && strings.Contains(v.Backups[0].Unavailable, "down")
	})
	if out := c.command("status"); !strings.Contains(out, "last good backup: none") {
		t.Errorf("status counts a backup on a node that is down:\n%s", out)
	}
	c.command("backup", "schedule", "run", "--no-wait")
	second := c.goodAfter(first.Number)
	c.until("the first backup to expire", func(v *backups.View) bool { return len(v.Backups) == 1 })
	c.do(c.p.Start(c.ctx, first.Node))
	c.wait("its node to delete it", func() bool { return !onDisk(first) })
	c.whole("the cluster after the kill")
	c.until("the second backup to count", func(v *backups.View) bool { return v.LastGood != nil && v.LastGood.Name == second.Name })
	if !onDisk(second) {
		t.Errorf("%s lacks %s", second.Node, second.Name)
	}
}

// backingUp is a cluster with a backup schedule.
type backingUp struct {
	*upgrading
	program string
}

func startBackingUp(t *testing.T, node, program string) *backingUp {
	return startCluster(t, program, ProcessConfig{Program: node, Nodes: 3})
}

// startCluster starts nodes, for which program is the command line.
func startCluster(t *testing.T, program string, cfg ProcessConfig) *backingUp {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	t.Cleanup(cancel)
	// No node is replaced, however slow the machine is.
	cfg.Dir = t.TempDir()
	cfg.Partitions, cfg.Flags = 8, []string{"--replace-after", "1h"}
	p, err := StartProcesses(ctx, cfg)
	t.Cleanup(func() { _ = p.Close() }) // the test has destroyed some clusters
	c := &backingUp{&upgrading{t: t, ctx: ctx, p: p}, program}
	c.do(err)
	c.whole("a new cluster")
	return c
}

func (c *backingUp) do(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *backingUp) command(args ...string) string {
	c.t.Helper()
	command := exec.CommandContext(c.ctx, c.program, append(args, "--addr", strings.Join(c.p.Addresses(), ","))...)
	command.Env = environment()
	out, err := command.CombinedOutput()
	c.t.Logf("$ ringmaster %s\n%s", strings.Join(args, " "), out)
	c.do(err)
	return string(out)
}

// view returns the view of the first node that answers, or nil.
func (c *backingUp) view() *backups.View {
	for _, address := range c.p.Addresses() {
		ctx, cancel := context.WithTimeout(c.ctx, 3*time.Second)
		v := &backups.View{}
		err := ask(ctx, http.MethodGet, address, backups.Path, nil, v)
		cancel()
		if err == nil {
			return v
		}
	}
	return nil
}

func (c *backingUp) until(what string, holds func(*backups.View) bool) (v *backups.View) {
	c.t.Helper()
	c.wait(what, func() bool { v = c.view(); return v != nil && holds(v) })
	return v
}

func (c *backingUp) goodAfter(attempt uint64) *backups.Backup {
	c.t.Helper()
	return c.until("a good backup", func(v *backups.View) bool { return v.LastGood != nil && v.LastGood.Number > attempt }).LastGood
}

// catchWriter holds up the next upload of a file, and returns its attempt. After release, the store
// takes the file.
func (c *backingUp) catchWriter(store *s3test.Server, file string) (attempt *backups.Progress, release func()) {
	c.t.Helper()
	var caught atomic.Pointer[string]
	released := make(chan struct{})
	release = sync.OnceFunc(func() { close(released) })
	c.t.Cleanup(release)
	store.SetFault(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && strings.Contains(r.URL.Path, file) && caught.CompareAndSwap(nil, &r.URL.Path) {
			<-released
		}
		return false
	})
	return c.until("an upload of "+file, func(v *backups.View) bool {
		return caught.Load() != nil && v.Running != nil && strings.Contains(*caught.Load(), v.Running.Name+"/")
	}).Running, release
}

// outage injects a fault into the store until a backup has failed. Payments must go on.
func (c *backingUp) outage(store *s3test.Server, fault s3test.Fault, p *payments) {
	c.t.Helper()
	last := c.until("backups to work", func(v *backups.View) bool { return v.FailuresInARow == 0 }).LastGood
	store.SetFault(fault)
	before := p.count.Load()
	began := time.Now()
	v := c.until("a backup to fail", func(v *backups.View) bool { return v.FailuresInARow > 0 && v.Failures[0].Number > last.Number })
	c.wait("payments during the outage", func() bool { return p.count.Load() > before+100 })
	c.t.Logf("%d payments in an outage of %.0f s", p.count.Load()-before, time.Since(began).Seconds())
	if out := c.command("status"); !strings.Contains(out, "last good backup: ") || !strings.Contains(out, "failed") {
		c.t.Error("status lacks the last good backup or the failure")
	}
	c.command("backup", "schedule", "show")
	store.SetFault(nil)
	c.goodAfter(v.Failures[0].Number)
}

// payments are those of payers who each pay their own payee one cent after the other.
type payments struct {
	stop  func()
	count atomic.Int64
	// acknowledged has the time of each payment's reply, by payer.
	acknowledged [backupPayers][]time.Time
}

func (c *backingUp) pay() *payments {
	p := &payments{}
	ctx, cancel := context.WithCancel(c.ctx)
	var payers sync.WaitGroup
	p.stop = func() { cancel(); payers.Wait() }
	c.t.Cleanup(p.stop)
	for i := range backupPayers {
		c.must(fmt.Sprintf("account/payer%d/Open", i), fmt.Sprintf(`{"deposit":%d}`, backupDeposit), &struct{}{})
		c.must(fmt.Sprintf("account/payee%d/Open", i), `{"deposit":0}`, &struct{}{})
	}
	for i := range backupPayers {
		payers.Go(func() {
			for ctx.Err() == nil {
				err := c.call(fmt.Sprintf("account/payer%d/Transfer", i), fmt.Sprintf(`{"to":"payee%d","amount":1}`, i), &struct{}{})
				if err != nil {
					c.t.Error(err)
					return
				}
				p.acknowledged[i] = append(p.acknowledged[i], time.Now())
				p.count.Add(1)
			}
		})
	}
	return p
}

// checkPayments checks that a restored cluster has every payment that was acknowledged before the
// cut, and at most the one that was in flight besides.
func (c *backingUp) checkPayments(p *payments, cut time.Time) {
	balance := func(account string, i int) int64 {
		var funds struct{ Balance json.Number }
		c.must(fmt.Sprintf("account/%s%d/Balance", account, i), `{}`, &funds)
		n, _ := funds.Balance.Int64() // a balance of 0 may be absent
		return n
	}
	total := int64(0)
	for i := range backupPayers {
		before, _ := slices.BinarySearchFunc(p.acknowledged[i], cut, time.Time.Compare)
		paid := backupDeposit - balance("payer", i)
		if before == 0 || paid < int64(before) || paid > int64(before)+1 {
			c.t.Errorf("payer%d has paid %d times; %d payments were acknowledged before the cut", i, paid, before)
		}
		c.wait(fmt.Sprintf("payee%d to have %d", i, paid), func() bool { return balance("payee", i) >= paid })
		total += balance("payer", i) + balance("payee", i)
	}
	if total != backupPayers*backupDeposit {
		c.t.Errorf("the balances add up to %d, want %d", total, backupPayers*backupDeposit)
	}
	c.t.Logf("%d payments were acknowledged; those before the cut at %s are restored", p.count.Load(), cut.Format(time.StampMilli))
}
