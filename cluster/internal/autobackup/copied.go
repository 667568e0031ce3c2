package autobackup

import (
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/machine"
)

// CopiedAt returns when a store's directory was made as a copy of another one. The result is zero for an original, and if
// the file system can't tell.
//
// A store gets its ID after its directory was created, and a copy keeps that ID.
func CopiedAt(dir, storeID string) time.Time {
	created, err := machine.Created(dir)
	if err != nil || created.UnixMilli() <= millisOf(storeID) {
		return time.Time{}
	}
	return created
}

// millisOf returns the Unix time of a ULID.
func millisOf(id string) (millis int64) {
	const digits, timeDigits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ", 10
	for _, digit := range id[:min(len(id), timeDigits)] {
		millis = millis*int64(len(digits)) + int64(strings.IndexRune(digits, digit))
	}
	return millis
}
