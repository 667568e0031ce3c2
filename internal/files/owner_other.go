//go:build !unix

package files

import (
	"io/fs"
	"os"
)

// copyOwner does nothing: new files inherit their permissions from the directory.
func copyOwner(*os.File, fs.FileInfo, fs.FileMode) error { return nil }
