package storage

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ballastFile occupies space that the store takes back when its disk is full, and at each
// start. So a node can start and delete data even if another program has filled the disk.
const ballastFile = "RESERVE"

const (
	// ballastMin is the room for the new files of a start, and for the log of deletions.
	ballastMin = 8 << 20
	// ballastStep is the unit in which the file grows. The space is measured again whenever the
	// log has grown by that much, so the file keeps up with a burst of writes.
	ballastStep = 4 << 20
	// largestTable is the size at which a compaction starts its next table.
	largestTable = 64 << 20
)

// ballast is the size that the file needs: room to flush the log at the next start, and to compact
// the tables after deletions.
func (u usage) ballast() uint64 {
	return min(ballastMin+(u.unflushed+u.tables/4+ballastStep-1)/ballastStep*ballastStep, u.ballastMax())
}

// ballastMax is the room for one flush, or for one table of the bottom level.
func (u usage) ballastMax() uint64 { return min(max(u.memTable, largestTable), u.total/8) }

// resizeBallast changes the file from one size to another, where 0 means no file. It is best effort:
// the store works without the file, and not every file system can allocate space without writing it.
func (e *Engine) resizeBallast(from, to uint64) {
	if to < from {
		e.dropBallast()
	}
	if to == 0 || to == from {
		return
	}
	fs := e.failure.fs
	f, err := fs.OpenReadWrite(fs.PathJoin(e.cfg.Dir, ballastFile), vfs.WriteCategoryUnspecified)
	if err == nil {
		err = errors.Join(f.Preallocate(0, int64(to)), f.Close())
	}
	if err != nil {
		e.dropBallast()
	}
}

func (e *Engine) dropBallast() {
	fs := e.failure.fs
	_ = fs.Remove(fs.PathJoin(e.cfg.Dir, ballastFile)) // it need not exist
}
