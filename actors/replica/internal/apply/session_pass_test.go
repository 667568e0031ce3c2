package apply

import (
	"fmt"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestSessionPassReadsAPageAtATime(t *testing.T) {
	const sessions = 4 * sessionsAtOnceMin
	for scanRows, want := range map[int]string{1: "[0 32 32 1]", sessions / 2: "[32 33]", sessions: "[65]"} {
		f := newFixture(t)
		for i := range sessions {
			key := bob.Key
			if i >= sessions/4 && i < sessions*3/4 && i%2 == 0 {
				key = alice.Key
			}
			f.commit(answered(key, fmt.Sprintf("%03d", i), 1, 1))
		}
		f.flush()
		f.limits.ScanRows = scanRows
		f.commit(erasure())
		f.check(fmt.Sprint("writes with pages of ", scanRows), want, f.flush())
	}
}

func TestSessionPassBringsNoDiscardedRowBack(t *testing.T) {
	f := newFixture(t)
	f.commit(answered(alice.Key, "c", 1, 1))
	f.flush()
	f.restore(backupOf(&messages.AppliedRow{}, sampleRows()...)[0])
	f.commit(erasure())
	f.restore(&messages.RestoreStep{Discard: true, Partition: 1, Backup: "b", Epoch: 3})
	f.check("the session", "none", f.session("c"))
}
