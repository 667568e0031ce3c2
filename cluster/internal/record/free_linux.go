package record

import (
	"os"

	"golang.org/x/sys/unix"
)

// free returns the disk space of a part of a file. If that fails, the file only stays large.
func free(f *os.File, from, to int64) {
	_ = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, from, to-from)
}
