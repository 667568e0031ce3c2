package backend

import (
	"errors"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/turnview"
)

type entryID struct{ index, term uint64 }

// addReleases sets the releases of a page's turns. A term has one master, and therefore one release.
func (o *Operations) addReleases(h *historyReader, logs []keySpan, now *apitypes.PartitionStatus) (err error) {
	type logTerm struct{ group, term uint64 }
	known := map[logTerm]string{}
	if now.Role == apitypes.RoleMaster && len(logs) > 0 { // a log that was just cut may lack the name
		known[logTerm{rows.PartitionOf(logs[len(logs)-1].from), now.Term}] = o.Self.GetRelease()
	}
	for i, at := range h.ranAt {
		log := slices.IndexFunc(logs, func(s keySpan) bool { return at.index < rows.LogIndex(s.to) })
		key := logTerm{rows.PartitionOf(logs[log].from), at.term}
		if _, found := known[key]; !found {
			known[key], err = o.releaseNear(key.group, at)
			if err != nil {
				return err
			}
		}
		h.page.Turns[i].Release = known[key]
	}
	return nil
}

// releaseNear looks for an entry of the same term that names its release; see messages.Entry.Release.
func (o *Operations) releaseNear(group uint64, at entryID) (release string, err error) {
	const distance = 2 * machine.ReleaseBytesMax
	visit := func(_, value []byte) error {
		e, err := turnview.DecodeEntry(value)
		switch {
		case err != nil || e == nil:
			return err
		case e.GetTerm() != at.term:
			return rows.ErrStop
		case e.GetRelease() != "":
			release = e.GetRelease()
			return rows.ErrStop
		}
		return nil
	}
	middle := rows.LogKey(group, at.index+1)
	err = o.Store.ScanBack(rows.LogKey(group, at.index-min(at.index, distance)), middle, visit)
	if release == "" && (err == nil || errors.Is(err, rows.ErrStop)) {
		err = o.Store.Scan(middle, rows.LogKey(group, at.index+distance), visit)
	}
	if errors.Is(err, rows.ErrStop) {
		err = nil
	}
	return release, err
}
