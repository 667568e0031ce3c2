package storage

// Space describes the file system of a store. It is zero for one in memory.
type Space struct {
	// Free and Total are the available bytes and the size of the file system.
	Free, Total uint64
	// Reserve is how much must be free for the store to accept more data.
	Reserve uint64
	// Low is set when Free approaches Reserve, and Full once it has fallen below. A full
	// store still works: its callers must only stop adding data.
	Low, Full bool
}

const (
	// compactionRoom is the size of a large compaction, which writes its output before it
	// deletes its input.
	compactionRoom = 1 << 30
	// warningRoom is the least distance between Low and Full on a large disk.
	warningRoom = 1 << 30
	// manifestBytes is the size at which Pebble starts a new manifest. Its default is 128 MiB.
	manifestBytes = 2 << 20
)

// usage is a measurement of a store and its file system, in bytes.
type usage struct {
	free, total uint64
	// tables is the size of the table files, unflushed the size of the writes that are only in
	// the log.
	tables, unflushed uint64
	// compacting is the output of running compactions, which give the space back.
	compacting uint64
	memTable   uint64
}

// slack covers a new log, and the writes that arrive until all masters have stopped them.
func (u usage) slack() uint64 { return min(2*u.memTable, u.total/8) }

// compactionFloor is the free space that compactions leave to the log and its flush.
func (u usage) compactionFloor() uint64 { return u.unflushed + u.slack()/4 }

// space evaluates a measurement. Deleted rows return their space only through a flush and
// compactions, so the reserve has room for both.
func (u usage) space(wasFull, hasBallast bool) Space {
	s := Space{Free: u.free, Total: u.total, Reserve: u.slack() + u.unflushed + min(u.tables+u.unflushed, compactionRoom)}
	if !hasBallast {
		s.Reserve += u.ballast()
	}
	if wasFull && hasBallast {
		s.Reserve += u.ballast() - u.startRoom() // the file takes this back
	}
	if wasFull {
		s.Reserve += u.slack() / 4 // so that the state does not change with every write
	}
	s.Full = u.free+u.compacting < s.Reserve
	s.Low = u.free+u.compacting < s.Reserve+min(u.total/10, max(warningRoom, u.tables/4))
	return s
}
