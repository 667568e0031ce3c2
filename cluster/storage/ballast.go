package storage

import (
	"github.com/cockroachdb/pebble/v2/vfs"
)

// ballastFile occupies space that the store takes back: the part for compactions when its disk is
// nearly full, the rest only at the next start. So a node can start and delete data even if another
// program has taken all other space.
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

// startRoom is the part of ballast that a start needs.
func (u usage) startRoom() uint64 {
	u.tables = 0
	return u.ballast()
}

// ballastMax is the room for one flush, or for one table of the bottom level.
func (u usage) ballastMax() uint64 { return min(max(u.memTable, largestTable), u.total/8) }

// resizeBallast changes the file from one size to another, where 0 means no file, and returns the space that the file
// occupies. It is best effort: the store works without the file, and not every file system can allocate space without
// writing it.
func (e *Engine) resizeBallast(from, to uint64) (held uint64) {
	if to < from {
		e.dropBallast()
	}
	if to == 0 {
		return 0
	}
	fs := e.failure.fs
	f, err := fs.OpenReadWrite(fs.PathJoin(e.cfg.Dir, ballastFile), vfs.WriteCategoryUnspecified)
	if err != nil {
		return 0
	}
	defer f.Close()
	if f.Preallocate(0, int64(to)) != nil {
		to = min(from, to) // a file that cannot grow keeps its space
	}
	info, err := f.Stat()
	if err != nil {
		return 0
	}
	return allocated(info, to)
}

func (e *Engine) dropBallast() {
	fs := e.failure.fs
	_ = fs.Remove(fs.PathJoin(e.cfg.Dir, ballastFile)) // it need not exist
}
