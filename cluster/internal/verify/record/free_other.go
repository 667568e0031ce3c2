//go:build !linux

package record

import "os"

// free does nothing: the file keeps its size until the run ends.
func free(*os.File, int64, int64) {}
