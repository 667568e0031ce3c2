package chaos

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/released"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	upgradeFrom    = flag.String("upgrade.from", "", "releases for TestUpgrade: all, newest, or versions separated by spaces")
	upgradeProgram = flag.String("upgrade.program", "", "built program of a release, instead of -upgrade.from")
)

// A cluster of real processes is upgraded from a release to this source and back, node by
// node and under load. Neither version may lose what the other acknowledged. If the upgrade
// raises the feature level, the release refuses to start on the data once it is finalized.
func TestUpgrade(t *testing.T) {
	versions, err := released.Select(*upgradeFrom)
	if err != nil {
		t.Fatalf("-upgrade.from: %v", err)
	}
	if len(versions) == 0 && *upgradeProgram == "" {
		t.Skip("it builds releases from the history of the repository: make upgrade")
	}
	newer := testkit.Build(t, "cmd/ringmaster")
	if *upgradeProgram != "" {
		upgradeCluster(t, *upgradeProgram, newer)
		return
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			release := testkit.OpenRelease(t, version)
			older := release.Build(t, "cmd/ringmaster")
			level := upgradeCluster(t, older, newer)
			if level >= secretLevel {
				t.Run("secret", func(t *testing.T) { upgradeFromSecret(t, older, newer, level) })
			}
			if level >= transactionsLevel {
				t.Run("format 4", func(t *testing.T) { upgradeFormat4(t, release, level) })
			}
			if level >= relationsLevel {
				t.Run("format 5", func(t *testing.T) { upgradeFormat5(t, release, level) })
			}
			if level >= reconciliationLevel {
				const folder = "internal/dev/life/app"
				olderApp := release.Build(t, folder+"/program", folder)
				newerApp := testkit.Build(t, folder+"/program")
				t.Run("format 6", func(t *testing.T) { upgradeFormat6(t, olderApp, newerApp, level) })
				t.Run("backlogs", func(t *testing.T) { upgradeBacklogs(t, olderApp, newerApp) })
			}
		})
	}
}

// upgradeCluster returns the feature level of the release.
func upgradeCluster(t *testing.T, older, newer string) uint32 {
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	p, err := StartProcesses(ctx, ProcessConfig{Program: older, Dir: t.TempDir(), Nodes: 3, Partitions: upgradePartitions})
	if p != nil {
		defer func() {
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		}()
	}
	if err != nil {
		t.Fatal(err)
	}
	u := &upgrading{t: t, ctx: ctx, p: p}
	begun := time.Now()
	defer func() { t.Logf("the cluster took %.0f s", time.Since(begun).Seconds()) }()
	u.whole("the release")
	u.open()
	u.writeValues()
	hasRuns := hasWorkflows(ctx, older)
	if hasRuns {
		u.wantValueFiles()
		u.openApproval("rolled-back")
		u.openApproval("upgraded")
		u.holdTask("backed-up")
	}
	u.restoreBackup(older, newer)
	if hasRuns {
		u.releaseTask("backed-up")
	}
	u.load()
	u.restart(newer, "n1")
	var level, newest uint32
	u.wait("the feature level", func() bool {
		view := u.upgrade(http.MethodGet, "n1", "/v1/upgrade")
		level, newest = view.Level, view.NewestLevel
		return view.State != ""
	})
	u.level = level
	if hasRuns != (level >= workflowsLevel) {
		t.Fatalf("the release has level %d, and workflows: %t", level, hasRuns)
	}
	u.state("n1", "mixed")
	u.restart(older, "n1")
	u.restart(newer, "n2")
	if level >= sharedLogsLevel {
		u.split(newer)
	}
	u.restart(newer, "n3", "n1")
	u.state("n1", "not-finalized")
	u.writeValues()
	if hasRuns {
		u.openApproval("of-the-new-program")
	}
	u.restart(older, p.Nodes()...)
	u.stopLoad()
	u.check()
	if hasRuns {
		u.decide("rolled-back")
		u.decide("of-the-new-program")
		u.holdTask("upgraded")
	}

	u.load()
	u.restart(newer, p.Nodes()...)
	u.finalize()
	u.stopLoad()
	if hasRuns {
		u.releaseTask("upgraded")
		u.decide("upgraded")
	}
	u.check()
	if level < newest {
		u.refuses(older, "n2")
		u.restart(newer, "n2")
		u.check()
	}
	return level
}

const (
	upgradeActors     = 6
	upgradePartitions = 12
	// sharedLogsLevel is the feature level from which new clusters share logs.
	sharedLogsLevel = 2
	firstDeposit    = 1000
)

// upgrading is a cluster during its upgrade, with the acknowledged operations.
type upgrading struct {
	t     *testing.T
	ctx   context.Context //nolint:containedctx // of one test
	p     *Processes
	calls atomic.Int64
	ends  func()
	// level is the feature level of the release.
	level uint32
	// added counts the acknowledged increments of each counter; granted those of the locks.
	added   [upgradeActors]int64
	granted [upgradeActors]atomic.Int64
	// orders counts the orders that were placed, each of which is paid in a task.
	orders atomic.Int64
	// tasksPaused keeps the next load from placing orders, which would miss their deadlines.
	tasksPaused bool
	// valueVersion counts the calls of writeValues.
	valueVersion int
}

// call retries a request, with the same request ID, until it is answered.
func (u *upgrading) call(path, body string, into any) error {
	return u.callAs(u.calls.Add(1), path, body, into)
}

// callAs is call for the request with a number.
func (u *upgrading) callAs(number int64, path, body string, into any) error {
	for attempt := int(number); ; attempt++ {
		addresses := u.p.Addresses()
		status, text, err := u.post(addresses[attempt%len(addresses)], number, path, body)
		if err == nil && status == http.StatusOK {
			return json.Unmarshal(text, into)
		}
		if err == nil && status < http.StatusInternalServerError && status != http.StatusTooManyRequests {
			return fmt.Errorf("%s: status %d: %s", path, status, text)
		}
		select {
		case <-u.ctx.Done():
			return fmt.Errorf("%s got no answer: %w", path, err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// post makes one attempt of callAs.
func (u *upgrading) post(address string, number int64, path, body string) (status int, text []byte, err error) {
	request, err := http.NewRequestWithContext(u.ctx, http.MethodPost, "http://"+address+"/v1/actors/"+path, strings.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Idempotency-Key", fmt.Sprintf("upgrade-%d", number))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	text, err = io.ReadAll(response.Body)
	return response.StatusCode, text, err
}

func (u *upgrading) must(path, body string, into any) {
	u.t.Helper()
	if err := u.call(path, body, into); err != nil {
		u.t.Fatal(err)
	}
}

func (u *upgrading) open() {
	for i := range upgradeActors {
		u.must(fmt.Sprintf("account/a%d/Open", i), fmt.Sprintf(`{"deposit":%d}`, firstDeposit), &struct{}{})
	}
	u.must("stock/tea/Restock", `{"quantity":1000000}`, &struct{}{})
}

// load starts callers that make each actor count, pay the next account, and take a lock
// that only its timer releases. One of them also places orders. If the release has transactions, they return each payment.
func (u *upgrading) load() {
	ctx, stop := context.WithCancel(u.ctx)
	var callers sync.WaitGroup
	u.ends = func() { stop(); callers.Wait() }
	u.t.Cleanup(u.ends)
	ordering, atomically := !u.tasksPaused, u.level >= transactionsLevel
	for i := range upgradeActors {
		callers.Go(func() {
			for turn := 0; ctx.Err() == nil; turn++ {
				var lock struct{ Granted bool }
				err := u.call(fmt.Sprintf("counter/c%d/Add", i), `{"delta":1}`, &struct{}{})
				if err == nil {
					u.added[i]++
					err = u.call(fmt.Sprintf("account/a%d/Transfer", i),
						fmt.Sprintf(`{"to":"a%d","amount":1}`, (i+1)%upgradeActors), &struct{}{})
				}
				if err == nil && atomically {
					err = u.call(fmt.Sprintf("account/a%d/Pay", (i+1)%upgradeActors),
						fmt.Sprintf(`{"to":"a%d","amount":1}`, i), &struct{}{})
				}
				if err == nil {
					err = u.call(fmt.Sprintf("lock/l%d/Acquire", i), fmt.Sprintf(`{"owner":"o%d","ttl_ms":200}`, turn), &lock)
				}
				if err == nil && i == 0 && ordering {
					err = u.call(fmt.Sprintf("order/o%d/Place", u.orders.Add(1)), `{"item":"tea","quantity":1,"cents":100}`, &struct{}{})
				}
				if err != nil {
					u.t.Error(err)
					return
				}
				if lock.Granted {
					u.granted[i].Add(1)
				}
			}
		})
	}
}

// stopLoad waits until the timers work, and stops the callers.
func (u *upgrading) stopLoad() {
	u.t.Helper()
	for i := range upgradeActors {
		// A lock that is granted twice was released by its timer.
		before := u.granted[i].Load()
		u.wait(fmt.Sprintf("the timer of lock l%d", i), func() bool { return u.granted[i].Load() >= before+2 })
	}
	u.ends()
	u.t.Logf("acknowledged during the upgrade: %d additions, %d orders", u.added, u.orders.Load())
}

// wait polls until a condition holds.
func (u *upgrading) wait(what string, holds func() bool) {
	u.t.Helper()
	for !holds() {
		select {
		case <-u.ctx.Done():
			u.t.Fatalf("waited in vain: %s", what)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (u *upgrading) whole(what string) {
	u.t.Helper()
	u.wait(what+" to be whole", func() bool { return u.p.Whole(u.ctx) })
}

// restart restarts nodes with another program, one after the other.
func (u *upgrading) restart(program string, nodes ...string) {
	u.t.Helper()
	for _, node := range nodes {
		if err := u.p.Stop(u.ctx, node); err != nil {
			u.t.Fatal(err)
		}
		u.p.cfg.Program = program
		if err := u.p.Start(u.ctx, node); err != nil {
			u.t.Fatal(err)
		}
		u.wait(node+" to be ready", func() bool { return u.p.Ready(u.ctx, node) })
		u.whole(node + " with " + filepath.Base(program))
	}
}

// upgrade asks a node of the newer program for the progress of the upgrade.
func (u *upgrading) upgrade(method, node, path string) (view struct {
	State       string
	Level       uint32
	NewestLevel uint32 `json:"newest_level"`
},
) {
	n, err := u.p.node(node)
	if err == nil {
		err = ask(u.ctx, method, n.api, path, nil, &view)
	}
	if err != nil {
		u.t.Logf("%s of %s: %v", path, node, err)
	}
	return view
}

// state waits for a state of the upgrade. An upgrade that keeps the feature level has only the state "none".
func (u *upgrading) state(node, want string) {
	u.t.Helper()
	u.wait("the upgrade to be "+want, func() bool {
		view := u.upgrade(http.MethodGet, node, "/v1/upgrade")
		if view.Level > u.level {
			u.t.Fatalf("level %d is used before the upgrade is finalized", view.Level)
		}
		if view.NewestLevel == u.level {
			return view.State == "none"
		}
		return view.State == want
	})
}

func (u *upgrading) finalize() {
	u.t.Helper()
	u.upgrade(http.MethodPost, "n1", "/v1/upgrade/finalize")
	u.wait("the newest level to be used", func() bool {
		view := u.upgrade(http.MethodGet, "n1", "/v1/upgrade")
		return view.State != "" && view.Level == view.NewestLevel
	})
}

// groups returns the number of logs that n1 knows, including the system partition's.
func (u *upgrading) groups() int {
	u.t.Helper()
	return len(slices.Compact(slices.Sorted(slices.Values(u.groupsByPartition()))))
}

func (u *upgrading) groupsByPartition() (groups []uint64) {
	u.t.Helper()
	var status struct{ Partitions []struct{ Group uint64 } }
	u.wait("the status", func() bool {
		return ask(u.ctx, http.MethodGet, u.p.Addresses()[0], "/v1/status", nil, &status) == nil
	})
	for _, p := range status.Partitions {
		groups = append(groups, p.Group)
	}
	return groups
}

// split adds a node that runs a program, and waits until the groups have split and moved.
func (u *upgrading) split(program string) {
	u.t.Helper()
	before := u.groups()
	if before < 2 || before > upgradePartitions {
		u.t.Fatalf("the release created %d groups for %d partitions, want shared logs", before, upgradePartitions)
	}
	u.p.cfg.Program = program
	node, err := u.p.Grow(u.ctx)
	if err != nil {
		u.t.Fatal(err)
	}
	u.wait("the groups to split", func() bool { return u.groups() > before && u.p.Ready(u.ctx, node) })
	u.whole("the grown cluster")
	u.t.Logf("%d groups became %d", before, u.groups())
}

// check compares the cluster's data with the acknowledged operations.
func (u *upgrading) check() {
	u.t.Helper()
	u.checkValues()
	for i := range upgradeActors {
		var count struct {
			Value int64 `json:",string"`
		}
		u.must(fmt.Sprintf("counter/c%d/Get", i), `{}`, &count)
		if count.Value != u.added[i] || u.added[i] == 0 {
			u.t.Errorf("counter c%d has %d, and %d were acknowledged", i, count.Value, u.added[i])
		}
	}
	u.wait("all orders to be paid and shipped", func() bool {
		var stock struct {
			Reserved, Shipped int64 `json:",string"`
		}
		u.must("stock/tea/Level", `{}`, &stock)
		return stock.Reserved == 0 && stock.Shipped == u.orders.Load()
	})
	u.wait("all money to arrive", func() bool {
		sum := int64(0)
		for i := range upgradeActors {
			var funds struct {
				Balance int64 `json:",string"`
			}
			u.must(fmt.Sprintf("account/a%d/Balance", i), `{}`, &funds)
			sum += funds.Balance
		}
		if sum > upgradeActors*firstDeposit {
			u.t.Fatalf("the accounts have %d, more than was deposited", sum)
		}
		return sum == upgradeActors*firstDeposit
	})
}

// refuses starts a program on data that it must reject.
func (u *upgrading) refuses(program, node string) {
	u.t.Helper()
	if err := u.p.Stop(u.ctx, node); err != nil {
		u.t.Fatal(err)
	}
	n, err := u.p.node(node)
	if err != nil {
		u.t.Fatal(err)
	}
	c := exec.CommandContext(u.ctx, program, u.p.flags(n)...)
	c.Env = environment()
	text, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(text), fmt.Sprintf(" formats up to %d", u.level)) {
		u.t.Errorf("%s on a finalized store: %v\n%s", filepath.Base(program), err, text)
	}
}
