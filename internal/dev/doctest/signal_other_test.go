//go:build !unix

package doctest

import (
	"errors"
	"syscall"
)

func signalGroup(int, syscall.Signal) error { return errors.ErrUnsupported }
