package autobackup

import (
	"time"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/ulid"
)

// CopiedAt returns when a store's directory was made as a copy of another one. The result is zero for an original, and if
// the file system can't tell.
//
// A store gets its ID after its directory was created, and a copy keeps that ID.
func CopiedAt(dir, storeID string) time.Time {
	created, err := machine.Created(dir)
	if err != nil || created.UnixMilli() <= ulid.Millis(storeID) {
		return time.Time{}
	}
	return created
}
