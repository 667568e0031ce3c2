package record

import (
	"os"
	"syscall"
)

// free returns the disk space of a part of a file. If that fails, the file only stays large.
func free(f *os.File, from, to int64) {
	const keepSize, punchHole = 1, 2 // FALLOC_FL_KEEP_SIZE, FALLOC_FL_PUNCH_HOLE
	_ = syscall.Fallocate(int(f.Fd()), keepSize|punchHole, from, to-from)
}
