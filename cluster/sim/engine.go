package sim

import (
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
)

// Engine stores the rows of a simulated disk: by default in memory, or a real store on a
// simulated file system. Both lose unsynced writes in a power loss.
type Engine interface {
	Get(key []byte) (value []byte, found bool, err error)
	Scan(from, to []byte, visit func(key, value []byte) error) error
	ScanBack(from, to []byte, visit func(key, value []byte) error) error
	Snapshot() rows.Snapshot
	// Commit makes writes visible, in order, and with sync durable, together with all
	// earlier ones. It ignores Sync and Done of the writes.
	Commit(writes []*rows.Write, sync bool) error
	// Unsynced counts the newest visible writes that a power loss may lose.
	Unsynced() int
	// Crash returns the state after a power loss: the newest lose visible writes are either
	// all gone or all kept. The engine itself stays readable until Close.
	Crash(lose int) (Engine, error)
	Close() error
}

// An Engine and a machine.DiskEngine differ only in the result of Crash. Config shows the default engine
// to users as an ownEngine, and disks use any Engine as a diskEngine.
type (
	ownEngine  struct{ machine.DiskEngine }
	diskEngine struct{ Engine }
)

// valueEngine is a diskEngine whose Engine has value files.
type valueEngine struct {
	diskEngine
	machine.ValueFiles
}

func (e ownEngine) Crash(lose int) (Engine, error) {
	after, err := e.DiskEngine.Crash(lose)
	return ownEngine{after}, err
}

func (e diskEngine) Crash(lose int) (machine.DiskEngine, error) { return forDisk(e.Engine.Crash(lose)) }

func forDisk(e Engine, err error) (machine.DiskEngine, error) {
	if err != nil {
		return nil, err
	}
	if files, ok := e.(machine.ValueFiles); ok {
		return valueEngine{diskEngine{e}, files}, nil
	}
	return diskEngine{e}, nil
}
