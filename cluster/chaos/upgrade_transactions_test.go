package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
)

// This file has the wide transactions of upgradeFormat4. Each actor records which program has run its part.

// keysOfWideTransaction returns new actors in three groups. Neighbors share a group at the start and in the middle, and the
// transaction returns to each group. The last actor has another group than its predecessor, so all others must be prepared.
func (u *format4) keysOfWideTransaction(prefix string) (keys []string) {
	u.t.Helper()
	byPartition := u.groupsByPartition()
	groups := slices.Compact(slices.Sorted(slices.Values(byPartition[1:])))
	if len(groups) < 3 {
		u.t.Fatalf("the actors have only the groups %v", groups)
	}
	route := []int{0, 0, 0, 1, 1, 2, 0, 1, 1, 2}
	if feature.WideSegments.At(u.level) {
		route[5] = 0 // the master sorts the sends by group, so this actor would commit with the last one
	}
	for i := 0; len(keys) < len(route); i++ {
		key := fmt.Sprint(prefix, i)
		if byPartition[ring.Partition("wide", key, upgradePartitions)] == groups[route[len(keys)]] {
			keys = append(keys, key)
		}
	}
	return keys
}

// programsOf returns the program of each turn that an actor has committed.
func (u *format4) programsOf(key string) []string {
	u.t.Helper()
	var names string
	u.must("wide/"+key+"/Names", `""`, &names)
	return strings.Fields(names)
}

// handOverTransaction kills all nodes while all turns of a transaction but the last are prepared. Another program must commit
// those turns, without their handlers and without a retry by the caller. A later retry must change nothing.
func (u *format4) handOverTransaction(name, program string) {
	u.t.Helper()
	keys := u.keysOfWideTransaction(name)
	want := append(slices.Repeat([]string{filepath.Base(u.p.cfg.Program)}, len(keys)-1), filepath.Base(program))
	gate := filepath.Join(u.dir, name)
	path := "wide/" + keys[0] + "/All"
	body := strconv.Quote(strings.Join(keys[1:], " ") + "," + gate)
	number := u.calls.Add(1)
	var caller sync.WaitGroup
	u.stall(name, func(string) {
		caller.Go(func() { _, _, _ = u.post(u.p.Addresses()[0], number, path, body) }) // the kill ends the call
	})
	u.require(forEach(u.p.Nodes(), u.p.Kill))
	caller.Wait()
	u.require(os.Remove(gate))
	u.p.cfg.Program = program
	u.require(forEach(u.p.Nodes(), func(node string) error { return u.p.Start(u.ctx, node) }))
	u.awaitNodes()
	check := func(when string) {
		u.t.Helper()
		for i, key := range keys { // the query of the first actor waits for the whole transaction
			if got := u.programsOf(key); !slices.Equal(got, want[i:i+1]) {
				u.t.Errorf("%s, wide/%s has turns of %q, want one of %q", when, key, got, want[i])
			}
		}
	}
	check("after the restart")
	u.require(u.callAs(number, path, body, new(string)))
	check("after the caller's retry")
}

// startWideLoad starts two callers whose transactions name the same actors in opposite orders, so that they conflict.
func (u *format4) startWideLoad() (stop func()) {
	ctx, cancel := context.WithCancel(u.ctx)
	backward := slices.Clone(u.wideKeys)
	slices.Reverse(backward)
	var callers sync.WaitGroup
	for _, keys := range [][]string{u.wideKeys, backward} {
		callers.Go(func() {
			for ctx.Err() == nil {
				if err := u.call("wide/"+keys[0]+"/All", strconv.Quote(strings.Join(keys[1:], " ")), new(string)); err != nil {
					u.t.Error(err)
					return
				}
				u.wideDone.Add(1)
			}
		})
	}
	return func() {
		cancel()
		callers.Wait()
	}
}

// awaitMixedTransaction waits for a new transaction of the load in which both programs have run turns. Every transaction has all
// actors, so it has the same place in the list of each.
func (u *format4) awaitMixedTransaction() {
	u.t.Helper()
	before := u.wideDone.Load()
	u.wait("a transaction of both programs", func() bool {
		done := u.wideDone.Load()
		if done == before {
			return false
		}
		programs := map[string]bool{}
		for _, key := range u.wideKeys {
			turns := u.programsOf(key)
			if int64(len(turns)) < done {
				u.t.Fatalf("wide/%s has %d turns, and %d were acknowledged", key, len(turns), done)
			}
			programs[turns[done-1]] = true
		}
		return len(programs) > 1
	})
}

func (u *format4) checkWideLoad() {
	u.t.Helper()
	want := u.wideDone.Load()
	for _, key := range u.wideKeys {
		if got := len(u.programsOf(key)); int64(got) != want || want == 0 {
			u.t.Errorf("wide/%s has %d turns, and %d were acknowledged", key, got, want)
		}
	}
	u.t.Logf("acknowledged so far: %d wide transactions", want)
}
