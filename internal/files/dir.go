package files

import "path/filepath"

// MakeDir creates a directory as [Replace] does, and makes its name survive a power failure.
func MakeDir(dir string) error {
	if err := makeDir(dir); err != nil {
		return err
	}
	return syncDir(filepath.Dir(filepath.Clean(dir)))
}
