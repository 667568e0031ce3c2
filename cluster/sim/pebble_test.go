package sim

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// pebble is a disk with the real store, on a file system in memory that loses unsynced
// writes. It is slower than the simulated store, so only some runs use it.
type pebble struct {
	*storage.Engine
	disk     *storage.Disk
	unsynced int
}

var _ Engine = (*pebble)(nil)

func openPebble(disk *storage.Disk) (Engine, error) {
	e, err := storage.OpenEngine(storage.Config{
		Dir: "node", FS: disk.FS(), MemTableBytes: 4 << 20, CacheBytes: 1 << 20,
		// Compactions run when they like, which no seed decides.
		DisableCompactions: true,
		// Even a single large value goes to a file, and a few dozen fill it.
		ValueGroupBytes: 1, ValueFileBytes: 128 << 10,
		Logger: slog.New(slog.DiscardHandler),
		Now:    func() time.Time { return time.Unix(0, machine.StartOfTime) },
	})
	if err != nil {
		return nil, err
	}
	return &pebble{Engine: e, disk: disk}, nil
}

func newPebble(int) (Engine, error) { return openPebble(storage.NewDisk()) }

func (p *pebble) Commit(writes []*rows.Write, sync bool) error {
	p.unsynced += len(writes)
	if sync {
		p.unsynced = 0
	}
	return p.Engine.Commit(writes, sync)
}

func (p *pebble) Unsynced() int { return p.unsynced }

func (p *pebble) Crash(lose int) (Engine, error) {
	if lose == 0 {
		if err := p.Commit(nil, true); err != nil {
			return nil, err
		}
	}
	return openPebble(p.disk.Crash(0, nil))
}

// torn is a real store whose disk tears writes: a power loss keeps or loses each unsynced
// block. Pebble's own goroutines decide what else reached the disk, so its runs do not
// repeat.
type torn struct {
	*pebble
	rng *rand.Rand
}

func newTorn(seed uint64) func(int) (Engine, error) {
	return func(node int) (Engine, error) {
		e, err := newPebble(node)
		if err != nil {
			return nil, err
		}
		return &torn{pebble: e.(*pebble), rng: rand.New(rand.NewPCG(seed, uint64(node)))}, nil
	}
}

func (t *torn) Crash(lose int) (Engine, error) {
	if lose == 0 {
		return t.reopen(t.pebble.Crash(0))
	}
	return t.reopen(openPebble(t.disk.Crash(t.rng.IntN(100), t.rng)))
}

func (t *torn) reopen(e Engine, err error) (Engine, error) {
	if err != nil {
		return nil, err
	}
	return &torn{pebble: e.(*pebble), rng: t.rng}, nil
}

// Whole clusters lose power in the middle of their writes.
func TestTornWrites(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 4) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg := testFlags.Apply(Config{Seed: seed, Behaviors: both(), Engine: newTorn(seed), Duration: 30 * time.Second, Faults: Faults{
				Every: map[string]time.Duration{
					FaultPowerLoss: 4 * time.Second, FaultCrash: 2 * time.Second, FaultCrashPoint: 3 * time.Second,
				},
			}})
			r := Test(t, cfg, nil)
			t.Log(r)
			if r.Acked < 200 {
				t.Errorf("only %d operations were acknowledged", r.Acked)
			}
		})
	}
}

func TestPebbleKeepsAPrefix(t *testing.T) {
	for seed := uint64(1); seed <= 20; seed++ {
		testPrefix(t, Config{Seed: seed, Nodes: 1, Engine: newPebble})
	}
}
