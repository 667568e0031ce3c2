package storage

import (
	"math/rand/v2"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// FS is the file system of a store.
type FS = vfs.FS

// Memory returns an empty in-memory file system, whose content is lost when the process
// ends.
func Memory() FS { return vfs.NewMem() }

// Disk is an in-memory disk that can simulate a power loss.
type Disk struct{ mem *vfs.MemFS }

// NewDisk returns an empty disk.
func NewDisk() *Disk { return &Disk{mem: vfs.NewCrashableMem()} }

// FS returns the disk's file system.
func (d *Disk) FS() FS { return d.mem }

// Crash returns the disk after a power loss at this moment; d is not affected. It has all
// synced data, and each unsynced block with a probability of keepPercent, drawn from rng
// (which may be nil with 0). Only 0 is reproducible: which unsynced data reached the disk
// depends on Pebble's own goroutines. The old store must still be closed; it cannot
// change the new disk.
func (d *Disk) Crash(keepPercent int, rng *rand.Rand) *Disk {
	return &Disk{mem: d.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: keepPercent, RNG: rng})}
}
