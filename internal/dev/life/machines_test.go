package life

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// This file has the faults of machines, and overload.

func (l *life) anyMember() string { return l.site.members[l.random.IntN(len(l.site.members))] }

func (l *life) kill(nodes ...string) {
	l.note("kill %q", nodes)
	for _, node := range nodes {
		l.must(l.site.Pause(node)) // all stop at the same moment
	}
	for _, node := range nodes {
		l.must(l.site.Kill(node))
	}
}

func (l *life) stop(node string) {
	l.note("stop %s", node)
	l.must(l.site.Stop(l.ctx, node))
}

func (l *life) start(nodes ...string) {
	l.note("start %q", nodes)
	for _, node := range nodes {
		l.must(l.site.Start(l.ctx, node))
	}
}

func (l *life) wipe(nodes ...string) {
	l.note("wipe %q", nodes)
	for _, node := range nodes {
		l.must(l.site.Wipe(node))
	}
}

func (l *life) awaitReady(nodes ...string) {
	for _, node := range nodes {
		l.await(node+" to be ready", func() error {
			_, err := l.site.request(l.ctx, http.MethodGet, l.site.addressOf(node), "/readyz", nil, nil)
			return err
		})
	}
}

// restart restarts nodes one by one, as the manual says.
func (l *life) restart(nodes ...string) {
	for _, node := range nodes {
		l.stop(node)
		l.start(node)
		l.awaitReady(node)
	}
}

// duringCrash runs an action while a node is killed, and restarted by its supervisor.
func (l *life) duringCrash(run func(*life)) {
	node := l.anyMember()
	done := make(chan error, 1)
	crash := time.AfterFunc(time.Duration(l.random.IntN(1500))*time.Millisecond, func() {
		l.note("kill and start %s", node)
		done <- errors.Join(l.site.Kill(node), l.site.Start(l.ctx, node))
	})
	defer crash.Stop()
	run(l)
	l.must(<-done)
}

// awaitMissing checks that status notices a node's absence.
func (l *life) awaitMissing(node string) {
	l.await("true: status notices that "+node+" is missing", func() error {
		r, err := l.status("--addr", l.site.addressOf(l.site.without(node)[0]))
		if err == nil && r.Word == apitypes.Healthy {
			return errors.New("it says HEALTHY")
		}
		return err
	})
}

func (l *life) killNode() {
	node := l.anyMember()
	l.kill(node)
	l.awaitMissing(node)
	l.letWork(1 + l.random.Int64N(8))
	l.start(node)
}

func (l *life) killAll() {
	l.kill(l.site.members...)
	l.start(l.site.members...)
}

// stopTwo signals two nodes at once. With --stop-wait, the second one serves until the first is back.
func (l *life) stopTwo() {
	l.resize(firstNodes) // any two of them share a partition
	first := l.anyMember()
	pair := []string{first, l.site.without(first)[0]}
	l.redeploy(func(d *deployment) { d.stopWait = true })
	l.restart(pair...)
	l.redeploy(func(d *deployment) { d.stopWait = false })
	l.heal()
	l.note("stop %q", pair)
	for _, node := range pair {
		process, err := os.FindProcess(l.site.PID(node))
		l.must(err)
		l.must(process.Signal(syscall.SIGTERM))
	}
	ended := func(node string) bool { return l.site.PID(node) == 0 }
	for len(pair) > 0 {
		l.await("the end of a node", func() error {
			if !slices.ContainsFunc(pair, ended) {
				return fmt.Errorf("%q still run", pair)
			}
			return nil
		})
		down := pair[slices.IndexFunc(pair, ended)]
		pair = slices.DeleteFunc(pair, func(node string) bool { return node == down })
		l.letWork(2)
		for _, node := range pair {
			l.run("probe", "serving", "--wait", "1m", "--addr", l.site.addressOf(node))
		}
		l.start(down)
	}
}

func (l *life) freezeNode() {
	node := l.anyMember()
	l.note("freeze %s", node)
	l.must(l.site.Pause(node))
	l.awaitMissing(node)
	l.letWork(2)
	l.must(l.site.Resume(node))
}

func (l *life) inject(node string, faults cluster.InjectedFaults) {
	body, _ := json.Marshal(faults)
	l.note("inject %s into %s", body, node)
	l.await("the injection of a fault", func() error {
		_, err := l.site.request(l.ctx, http.MethodPost, l.site.addressOf(node), "/v1/chaos", nil, body)
		if faults.DiskFailing && l.site.PID(node) == 0 {
			return nil
		}
		return err
	})
}

// disturb gives a node some faults for a while.
func (l *life) disturb(faults cluster.InjectedFaults) {
	node := l.anyMember()
	l.inject(node, faults)
	l.letWork(4)
	l.inject(node, cluster.InjectedFaults{})
}

func (l *life) cutOffNode() {
	l.disturb(cluster.InjectedFaults{Links: []cluster.LinkFault{{To: "*", Drop: true}}})
}

func (l *life) slowNode() {
	l.disturb(cluster.InjectedFaults{DiskSlowMs: 50, Links: []cluster.LinkFault{{To: "*", LossPercent: 1, DelayMs: 10, JitterMs: 20}}})
}

func (l *life) skewClock() {
	l.disturb(cluster.InjectedFaults{ClockOffsetMs: l.random.Int64N(1_200_000) - 600_000})
}

func (l *life) failDisk() {
	node := l.anyMember()
	l.inject(node, cluster.InjectedFaults{DiskFailing: true})
	l.await("the end of "+node, func() error {
		if l.site.PID(node) != 0 {
			return errors.New("it runs on a disk that fails")
		}
		return nil
	})
	l.awaitMissing(node)
	l.start(node)
}

func (l *life) loseDisk() {
	node := l.anyMember()
	l.kill(node)
	l.wipe(node)
	l.letWork(1)
	l.start(node)
	l.awaitReady(node)
}

// loseNode keeps a node away until the cluster has replaced it. It returns with its old data, which it must set aside.
func (l *life) loseNode() {
	l.resize(max(len(l.site.members), firstNodes))
	node := l.anyMember()
	l.kill(node)
	l.awaitStatus("a cluster without "+node, func(r *report) bool {
		return r.Word == apitypes.Healthy && r.Nodes == len(l.site.members)-1
	})
	l.start(node)
}

// damageFile overwrites some bytes of a table.
func (l *life) damageFile() {
	node := l.anyMember()
	l.stop(node)
	tables, _ := filepath.Glob(filepath.Join(l.site.dataOf(node), "store", "*.sst"))
	choice := l.random.Uint64()
	position := l.random.Uint64()
	if len(tables) > 0 {
		file := tables[choice%uint64(len(tables))]
		data, err := os.ReadFile(file)
		l.must(err)
		at := position % uint64(len(data))
		l.note("damage %s at %d of %d", file, at, len(data))
		copy(data[at:], "damaged")
		l.must(os.WriteFile(file, data, 0o600))
	}
	l.start(node)
	l.awaitReady(node)
}

// setDiskBack starts a node from a stale copy, which it must set aside.
func (l *life) setDiskBack() {
	node := l.anyMember()
	l.stop(node)
	l.must(l.site.Save(node))
	l.start(node)
	l.awaitReady(node)
	l.letWork(2)
	l.kill(node)
	l.must(l.site.SetBack(node))
	l.start(node)
	l.awaitReady(node)
}

// setAllDisksBack returns the cluster to a snapshot that it has continued from.
func (l *life) setAllDisksBack() {
	kept := time.Now()
	l.kill(l.site.members...)
	l.abandonWork()
	gone := time.Now()
	for _, node := range l.site.members {
		l.must(l.site.Save(node))
	}
	l.start(l.site.members...)
	l.awaitReady(l.site.members...)
	l.startWork()
	l.letWork(4)
	l.awaitRecoveryPoint(time.Now())

	l.kill(l.site.members...)
	l.abandonWork()
	for _, node := range l.site.members {
		l.must(l.site.SetBack(node))
	}
	l.ledger.goBack(kept, gone)
	l.start(l.site.members...)
	l.awaitReady(l.site.members...)
}

// stallLog gives a node a collector that stops reading its log, and later exits. Restarts of a peer make the node log.
func (l *life) stallLog() {
	node := l.anyMember()
	path := l.site.path("log-pipe")
	testkit.Execute(l.t, "", "mkfifo", path)
	defer os.Remove(path)
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	l.must(err)
	defer pipe.Close()
	l.redeploy(func(d *deployment) { d.logPipe = path })
	l.restart(node)
	l.redeploy(func(d *deployment) { d.logPipe = "" })

	go pipe.Write(make([]byte, 4*mebibyte)) // keeps the pipe full until it is closed
	l.restart(l.site.without(node)[0])
	l.heal()
	l.run("call", app.Accounts+"/none", app.State.Name(), "--addr", l.site.addressOf(node))
	l.must(pipe.Close())
	l.restart(l.site.without(node)[1])
	l.awaitOutput(node+" has dropped", "status")
	l.restart(node)
}

// overload sends a crowd to one account, with the features that end in one call. An impatient crowd follows.
func (l *life) overload() {
	const callers = 256
	// A feature has fewer operations if it stores more.
	floods := []struct {
		feature    feature
		operations int
	}{
		{feature{name: "command", run: deposit}, 4000},
		{feature{name: "transaction", run: pay}, 1000},
		{feature{name: "transaction", run: payAllBusy}, callers},
		{feature{name: "large reply", run: echo}, 1000},
		{feature{name: "failing command", run: fail}, 120_000},
	}
	// The time for all operations depends on the machine, so only a stall fails.
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	stall := time.AfterFunc(*patience, cancel)
	defer stall.Stop()
	var crowd sync.WaitGroup
	for _, flood := range floods {
		f := feature{name: flood.feature.name, run: func(u *use) error {
			u.preferred = cohort(l.step) + "hot"
			return flood.feature.run(u)
		}}
		for range callers {
			random := rand.New(rand.NewPCG(l.random.Uint64(), 0))
			crowd.Go(func() {
				for range flood.operations / callers {
					if l.work.use(ctx, f, random) != nil {
						return
					}
					stall.Reset(*patience)
				}
			})
		}
	}
	crowd.Wait()
	if ctx.Err() != nil {
		l.must(fmt.Errorf("alive: no operation of the crowd has ended for %v", *patience))
	}
	l.abandonTransactions()
}
