//go:build unix

package files

import (
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// copyOwner gives an open file the owner and group of another one, as far as this process
// may. It fails if that owner could not read a file with the mode.
func copyOwner(f *os.File, from fs.FileInfo, mode fs.FileMode) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	has, ok := info.Sys().(*syscall.Stat_t)
	want, known := from.Sys().(*syscall.Stat_t)
	if !ok || !known || (has.Uid == want.Uid && has.Gid == want.Gid) {
		return nil
	}
	err = f.Chown(int(want.Uid), int(want.Gid))
	if err == nil {
		return nil
	}
	sameGroup := f.Chown(-1, int(want.Gid)) == nil
	if has.Uid == want.Uid || want.Uid == 0 || mode&0o004 != 0 || (sameGroup && mode&0o040 != 0) {
		return nil
	}
	return fmt.Errorf("its owner, user %d, could no longer read it; run the command as that user or as root: %w", want.Uid, err)
}
