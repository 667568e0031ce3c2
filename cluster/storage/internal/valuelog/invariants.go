package valuelog

import (
	"errors"
	"fmt"
)

// ErrInvariant marks the error for a bug in the store's own code. The store ends at such an error.
var ErrInvariant = errors.New("invariant violated")

// Violation returns the error for a broken invariant. The message must name the values.
//
// An invariant relates fields that this process has set, and holds whatever the disk contains or returns. Damaged
// files, I/O errors and the data of older releases have errors of their own.
func Violation(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrInvariant, fmt.Sprintf(format, args...))
}
