package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/examples/checks"
	"github.com/ringmaster/ringmaster/examples/checks/checkspb"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	vaultAccounts = 24
	vaultDeposit  = 1_000_000
	vaultRelays   = 8
)

// vault is the data of a cluster that a restored backup must have.
type vault struct {
	t     *testing.T
	stop  context.CancelFunc
	work  sync.WaitGroup
	done  atomic.Int64
	worst atomic.Int64 // the longest time without any answer, in nanoseconds
	last  atomic.Int64
}

func vaultConfig(t testing.TB) Config {
	cfg := testConfig(t)
	cfg.Behaviors = append([]*actors.Behavior{bank.Behavior(), counter.Behavior()}, checks.Behaviors()...)
	return cfg
}

func account(i int) string { return fmt.Sprintf("a%d", i) }
func relay(i int) string   { return fmt.Sprintf("r%d", i) }

// fill opens accounts, calls counters with idempotency keys, and sets alarms that are due when
// the backup is restored.
func (v *vault) fill(c *Client) {
	v.t.Helper()
	ctx := v.t.Context()
	for i := range vaultAccounts {
		if _, err := bank.Open.Call(ctx, c, account(i), &bankpb.OpenRequest{Deposit: vaultDeposit}); err != nil {
			v.t.Fatal(err)
		}
		if _, err := counter.Add.Call(ctx, c, account(i), &counterpb.AddRequest{Delta: 1},
			actors.Idempotent("first "+account(i))); err != nil {
			v.t.Fatal(err)
		}
		if _, err := checks.SetAlarm.Call(ctx, c, account(i), &checkspb.SetRequest{Name: "soon", InMs: 2000}); err != nil {
			v.t.Fatal(err)
		}
		if _, err := checks.SetAlarm.Call(ctx, c, account(i), &checkspb.SetRequest{Name: "later", InMs: 3600e3}); err != nil {
			v.t.Fatal(err)
		}
	}
}

// load transfers money and sends notes until it is stopped.
func (v *vault) load(c *Client, workers int) {
	ctx, stop := context.WithCancel(v.t.Context())
	v.stop = stop
	v.last.Store(time.Now().UnixNano())
	for w := range workers {
		v.work.Go(func() {
			rng := rand.New(rand.NewPCG(uint64(w), 1))
			for nextCall(ctx) {
				if w%2 == 0 {
					_, _ = bank.Transfer.Call(ctx, c, account(rng.IntN(vaultAccounts)),
						&bankpb.TransferRequest{To: account(rng.IntN(vaultAccounts)), Amount: 1 + rng.Int64N(100)})
				} else {
					_, _ = checks.Pass.Call(ctx, c, relay(rng.IntN(vaultRelays)), &checkspb.PassRequest{To: relay(rng.IntN(vaultRelays))})
				}
				v.done.Add(1)
				now := time.Now().UnixNano()
				if gap := now - v.last.Swap(now); gap > v.worst.Load() {
					v.worst.Store(gap)
				}
			}
		})
	}
}

func (v *vault) end() {
	v.stop()
	v.work.Wait()
}

// check checks a restored cluster: no money or note is lost or duplicated, repeated calls are
// recognized by their idempotency keys, and alarms ring once.
func (v *vault) check(c *Client) {
	v.t.Helper()
	ctx := v.t.Context()
	v.until("the money is whole", func() string {
		sum := int64(0)
		for i := range vaultAccounts {
			f, err := bank.Balance.Call(ctx, c, account(i), &bankpb.BalanceRequest{})
			if err != nil {
				return err.Error()
			}
			sum += f.GetBalance()
		}
		if want := int64(vaultAccounts * vaultDeposit); sum != want {
			return fmt.Sprintf("the balances are %d together, want %d", sum, want)
		}
		return ""
	})
	v.until("every note came once, in order", func() string { return v.notes(c) })
	v.until("the alarms rang", func() string {
		for i := range vaultAccounts {
			r, err := checks.Rung.Call(ctx, c, account(i), &checkspb.RungRequest{})
			if err != nil {
				return err.Error()
			}
			if got := r.GetRung(); got["soon"] != 1 || got["later"] != 0 {
				return fmt.Sprintf("%s: %v, want soon once and later not", account(i), got)
			}
		}
		return ""
	})
	for i := range vaultAccounts {
		n, err := counter.Add.Call(ctx, c, account(i), &counterpb.AddRequest{Delta: 1}, actors.Idempotent("first "+account(i)))
		if err != nil || n.GetValue() != 1 {
			v.t.Errorf("the repeated Add of %s returns %v, %v; want its first result, 1", account(i), n, err)
		}
		if n, err := counter.Add.Call(ctx, c, account(i), &counterpb.AddRequest{Delta: 1}); err != nil || n.GetValue() != 2 {
			v.t.Errorf("a new Add of %s returns %v, %v; want 2", account(i), n, err)
		}
	}
}

func (v *vault) notes(c *Client) string {
	type edge struct{ from, to string }
	sent, received := map[edge]int64{}, map[edge]int64{}
	for i := range vaultRelays {
		r, err := checks.Tallies.Call(v.t.Context(), c, relay(i), &checkspb.TalliesRequest{})
		if err != nil {
			return err.Error()
		}
		for to, n := range r.GetSent() {
			sent[edge{relay(i), to}] = n
		}
		for from, tally := range r.GetReceived() {
			received[edge{from, relay(i)}] = tally.GetCount()
			if tally.GetDisorder() > 0 {
				v.t.Fatalf("%s got %d notes of %s out of order", relay(i), tally.GetDisorder(), from)
			}
		}
	}
	for e, n := range sent {
		if received[e] != n {
			return fmt.Sprintf("%s sent %d notes to %s, which got %d", e.from, n, e.to, received[e])
		}
	}
	return ""
}

// until polls until wrong returns nothing.
func (v *vault) until(what string, wrong func() string) {
	v.t.Helper()
	testkit.Poll{Every: 50 * time.Millisecond, Within: 3 * patience}.UntilNil(v.t, what, func() error {
		if why := wrong(); why != "" {
			return errors.New(why)
		}
		return nil
	})
}

func operatorOf(t *testing.T, l *Local) *Operator {
	t.Helper()
	o := NewOperator(Operator{Addrs: l.Addrs(), Program: "test", Say: t.Logf})
	t.Cleanup(o.Close)
	return o
}

// TestBackupUnderLoad makes backups while money and notes are in flight, one as a directory and
// one as an archive, and restores them into clusters of other sizes.
func TestBackupUnderLoad(t *testing.T) {
	testkit.Slow(t)
	l := startLocal(t, 3, vaultConfig(t))
	v := &vault{t: t}
	v.fill(l.Nodes()[0].Client())
	v.load(l.Nodes()[1].Client(), 32)
	o := operatorOf(t, l)
	dir := t.TempDir()
	for _, name := range []string{"a", "b.tar"} {
		before := v.done.Load()
		v.until("the load runs", func() string {
			if v.done.Load() < before+500 {
				return "few answers"
			}
			return ""
		})
		v.worst.Store(0)
		m, err := o.Backup(t.Context(), BackupConfig{Path: filepath.Join(dir, name)})
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("held %v, %d attempts, longest time without an answer %v",
			time.Duration(m.GetHeld()), m.GetAttempts(), time.Duration(v.worst.Load()))
	}
	v.end()
	for _, test := range []struct {
		name  string
		nodes int
	}{{"a", 1}, {"b.tar", 5}} {
		t.Run(fmt.Sprintf("%s into %d nodes", test.name, test.nodes), func(t *testing.T) {
			path := filepath.Join(dir, test.name)
			report := verified(t, path)
			t.Logf("%+v", report)
			if report.Actors < 2*vaultAccounts+vaultRelays || report.Streams == 0 {
				t.Errorf("few rows: %+v", report)
			}
			to := startLocal(t, test.nodes, vaultConfig(t))
			r, err := operatorOf(t, to).Restore(t.Context(), RestoreConfig{Path: path})
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%d rows, %d bytes, %v", r.Rows, r.Bytes, r.Took)
			(&vault{t: t}).check(to.Nodes()[test.nodes-1].Client())
		})
	}
	t.Run("into other partitions", func(t *testing.T) { repartitionVault(t, filepath.Join(dir, "a")) })
	t.Run("into the simulator", func(t *testing.T) { simulate(t, filepath.Join(dir, "b.tar")) })
}

// simulate starts simulated clusters of another size with a backup, and injects faults while
// clients use its actors. The checks must notice if a part of the backup is missing.
func simulate(t *testing.T, path string) {
	r, err := backup.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	cfg := sim.Config{
		Nodes: 4, Behaviors: vaultConfig(t).Behaviors, Backup: r, Duration: 10 * time.Second,
		Clients: 4, Workload: sim.RandomCalls, Faults: sim.Swarm(),
	}
	for seed := range uint64(3) {
		cfg.Seed = seed + 1
		result := sim.Test(t, cfg, nil)
		t.Log(result)
		if result.Acked == 0 {
			t.Error("no command was acknowledged")
		}
	}
	for _, defect := range []string{"restore-without-outbox", "restore-without-sessions"} {
		cfg.Seed, cfg.Faults, cfg.Plant = 1, sim.Faults{}, []string{defect}
		if result := sim.Run(cfg, nil); result.OK() {
			t.Errorf("%s goes unnoticed", defect)
		} else {
			t.Logf("%s: %s", defect, result.Violations[0])
		}
	}
}

func verified(t *testing.T, path string) *backup.Report {
	t.Helper()
	r, err := backup.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if programs := r.Manifest().GetPrograms(); !slices.ContainsFunc(programs, func(p *messages.ProgramDescription) bool {
		return len(p.GetKinds()) > 0
	}) {
		t.Errorf("the backup describes no program: %v", programs)
	}
	report, err := backup.Verify(r)
	if err != nil {
		t.Fatal(err)
	}
	if len(report.Problems) > 0 {
		t.Fatalf("problems: %s", strings.Join(report.Problems, "\n"))
	}
	return report
}

// TestRestoreOverDataIsRejected checks that a cluster with data rejects a backup and goes on
// serving. An older program closed such a cluster; an abort reopens it.
func TestRestoreOverDataIsRejected(t *testing.T) {
	inVirtualTime(t, testRestoreOverDataIsRejected)
}

func testRestoreOverDataIsRejected(t *testing.T) {
	ctx := t.Context()
	path := filepath.Join(t.TempDir(), "one")
	from := startLocal(t, 1, vaultConfig(t))
	for i := range vaultAccounts {
		if _, err := counter.Add.Call(ctx, from.Nodes()[0].Client(), account(i), &counterpb.AddRequest{Delta: 1}); err != nil {
			t.Fatal(err)
		}
	}
	m, err := operatorOf(t, from).Backup(ctx, BackupConfig{Path: path})
	if err != nil {
		t.Fatal(err)
	}

	to := startLocal(t, 1, vaultConfig(t))
	o := operatorOf(t, to)
	c := to.Nodes()[0].Client()
	answers := func(want int64) {
		t.Helper()
		if n, err := counter.Add.Call(ctx, c, account(0), &counterpb.AddRequest{Delta: 1}); err != nil || n.GetValue() != want {
			t.Fatalf("the call returns %v, %v; want %d", n, err, want)
		}
	}
	answers(1)
	for _, check := range []bool{true, false} {
		_, err := o.Restore(ctx, RestoreConfig{Path: path, Check: check})
		if err == nil || !strings.Contains(err.Error(), "the cluster is not empty: partition") {
			t.Errorf("restore over data, only to check: %t: %v", check, err)
		}
	}
	answers(2)

	if _, err := to.Nodes()[0].operations().Restoring(ctx, &messages.RestoreRequest{Backup: m.GetId()}); err != nil {
		t.Fatal(err)
	}
	if _, err := o.Restore(ctx, RestoreConfig{Path: path}); err == nil || !strings.Contains(err.Error(), "restore --abort") {
		t.Errorf("the error of the repeated restore does not name --abort: %v", err)
	}
	if done, err := o.AbortRestore(ctx); err != nil || done.Backup != m.GetId() {
		t.Fatalf("the abort returns %+v, %v", done, err)
	}
	answers(3)
	if done, err := o.AbortRestore(ctx); err != nil || done.Backup != "" {
		t.Errorf("an abort without a restore returns %+v, %v", done, err)
	}
}

// TestAbortPartialRestore aborts a restore of 3 of 8 partitions. They delete their data, and the
// cluster accepts the backup again.
func TestAbortPartialRestore(t *testing.T) {
	inVirtualTime(t, testAbortPartialRestore)
}

func testAbortPartialRestore(t *testing.T) {
	ctx := t.Context()
	path := filepath.Join(t.TempDir(), "one")
	from := startLocal(t, 1, testConfig(t))
	to := startLocal(t, 1, testConfig(t))
	for i := range vaultAccounts {
		if _, err := counter.Add.Call(ctx, from.Nodes()[0].Client(), account(i), &counterpb.AddRequest{Delta: 1}); err != nil {
			t.Fatal(err)
		}
	}
	m, err := operatorOf(t, from).Backup(ctx, BackupConfig{Path: path})
	if err != nil {
		t.Fatal(err)
	}
	in, err := backup.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	v := &vault{t: t}
	o := operatorOf(t, to)
	v.until("the newest level", func() string {
		if table := to.Nodes()[0].engine.Table(); !ring.Allows(table, ring.Level3) {
			return fmt.Sprintf("level %d", table.GetLevel())
		}
		return ""
	})
	n := to.Nodes()[0].operations()
	change, err := n.Restoring(ctx, &messages.RestoreRequest{Backup: m.GetId()})
	if err != nil {
		t.Fatal(err)
	}
	for p := range uint64(3) { // 3 of 8
		err := in.RawChunks(p+1, func(raw []byte, c *messages.BackupChunk) error {
			state := n.Restore(ctx, p+1, &messages.RestoreStep{
				Backup: m.GetId(), Epoch: change.GetEpoch(), Partition: p + 1, Number: c.GetNumber(), Chunk: raw, Last: c.GetLast(),
			})
			if state.GetProgress().GetNext() != c.GetNumber()+1 {
				return fmt.Errorf("partition %d did not take chunk %d: %v", p+1, c.GetNumber(), state)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if done, err := o.AbortRestore(ctx); err != nil || done.Emptied != 3 {
		t.Fatalf("the abort returns %+v, %v; want 3 partitions emptied", done, err)
	}
	if _, err := o.Restore(ctx, RestoreConfig{Path: path}); err != nil {
		t.Fatalf("restore again: %v", err)
	}
	for i := range vaultAccounts {
		if n, err := counter.Get.Call(ctx, to.Nodes()[0].Client(), account(i), &counterpb.GetRequest{}); err != nil || n.GetValue() != 1 {
			t.Errorf("%s is %v, %v; want 1", account(i), n, err)
		}
	}
}

// TestBackupToFullDiskIsNotRetried removes the directory that a backup is written to:
// another attempt would pause the masters again, and fail again.
func TestBackupToFullDiskIsNotRetried(t *testing.T) {
	inVirtualTime(t, testBackupToFullDiskIsNotRetried)
}

func testBackupToFullDiskIsNotRetried(t *testing.T) {
	l := startLocal(t, 1, testConfig(t))
	dir := filepath.Join(t.TempDir(), "lost")
	pauses := 0
	o := NewOperator(Operator{Addrs: l.Addrs(), Say: func(format string, _ ...any) {
		if strings.HasPrefix(format, "paused") {
			pauses++
			if err := os.RemoveAll(dir); err != nil {
				t.Error(err)
			}
		}
	}})
	t.Cleanup(o.Close)
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := o.Backup(t.Context(), BackupConfig{Path: filepath.Join(dir, "backup")}); err == nil || pauses != 1 {
		t.Errorf("the masters paused %d times, want once; %v", pauses, err)
	}
}
