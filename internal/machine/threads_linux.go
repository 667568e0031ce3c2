package machine

import (
	"io/fs"
	"math"
	"os"

	"golang.org/x/sys/unix"
)

// ThreadsMax returns how many threads the user and the control group of this process may have.
func ThreadsMax() int {
	limit := groupThreadsMax(os.DirFS("/"))
	var user unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NPROC, &user) == nil {
		limit = min(limit, user.Cur)
	}
	return int(limit)
}

func groupThreadsMax(root fs.FS) uint64 {
	const name = "pids.max"
	limit := uint64(math.MaxInt32)
	for _, file := range groupFiles(root, "pids", []string{name}, []string{name}) {
		text, _ := fs.ReadFile(root, file) // most of them don't exist, or contain "max"
		if n := limitIn(name, string(text)); n > 0 {
			limit = min(limit, n)
		}
	}
	return limit
}
