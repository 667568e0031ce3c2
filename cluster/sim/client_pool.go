package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/explore"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// clientEnv creates and lists all clients of a run, and holds what they share.
type clientEnv struct {
	*core
	all     []*Client
	members *members
	// laterChecks check the answers that are not part of the history.
	laterChecks []func(*committed.Answers)
	// liveValues maps digests to the replies of live queries.
	liveValues map[string]*messages.Reply
	// draining: clients should finish.
	draining bool
	// callID numbers the calls of all clients.
	callID uint64
	// keyed are the requests with idempotency keys of the user.
	keyed map[keyedRequest]bool
	// keys are the actors that Pick chooses from, and restoredKeys those of the backup, by kind.
	keys         map[string]*actorPool
	restoredKeys map[string][]string
	// script lists the requests of the workload so far.
	script []journal.ScriptStep
	// explorer generates the requests of Explore; explored counts the committed turns that it has seen.
	explorer *explore.Explorer
	explored int
	// previousExplorer generates the requests for a deploy's previous release.
	previousExplorer *explore.Explorer
	// context is that of all clients. It carries the run's inspector.
	context  context.Context
	follower follower
}

// States of clients and checks in which guarantees are most easily violated.
const (
	probeReplayed    = "a retry got the stored answer"
	probeRenewed     = "a session was renewed"
	probeRedelivered = "a send was delivered again"
	probeStale       = "a query was answered from an older state"
	probeGap         = "a watcher missed deleted events"
	probeDiscarded   = "failing work was discarded"
)

func newClientEnv(c *core) *clientEnv {
	return &clientEnv{
		core: c, members: &members{core: c}, liveValues: map[string]*messages.Reply{},
		keyed: map[keyedRequest]bool{}, keys: map[string]*actorPool{}, restoredKeys: map[string][]string{},
	}
}

// add returns a new client that runs in a process. Its index decides how it sends commands.
func (env *clientEnv) add(p *virtual.Process) *Client {
	c := &Client{
		env: env, p: p, index: len(env.all), masters: map[uint64]string{}, newest: map[uint64]uint64{}, busySince: -1,
		rng: rand.New(rand.NewPCG(env.fleet.Random.Workload.Uint64(), env.fleet.Random.Workload.Uint64())),
	}
	c.choices = c.rng
	if env.cfg.stableChoices || env.cfg.script != nil {
		c.choices = virtual.Stream(env.cfg.Seed, fmt.Sprint("choices ", env.cfg.Shuffle, c.index))
	}
	c.session = &session{rng: c.rng, numbers: map[uint64]*numbers{}}
	if c.index%3 == 2 {
		// Clients that share a session have two commands in flight at a time.
		c.session = env.all[c.index-1].session
	}
	if c.rng.IntN(3) == 0 {
		c.hedge = c.rng.Float64() * 0.3
	}
	switch c.index % 6 {
	case 4:
		c.style = plain
	case 5:
		c.style = keyed
	}
	c.home = -1
	if c.index%4 == 3 {
		c.home = c.rng.IntN(len(env.fleet.Hosts))
	}
	c.patience = env.cfg.Deadline
	if c.index%3 == 1 {
		c.patience = min(c.patience, virtual.Between(c.rng, 200*time.Millisecond, 3*time.Second))
	}
	c.asks = c.rng.IntN(2) == 0
	env.all = append(env.all, c)
	return c
}

// nodeCrashed breaks the connections of all clients to a node.
func (env *clientEnv) nodeCrashed(h *machine.Host) {
	for _, c := range env.all {
		c.connectionLost(h.Index, h.Silent)
	}
}
