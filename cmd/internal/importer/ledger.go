package importer

import (
	"maps"
	"time"
)

// A ledger collects the changes for the journal's next record.
type ledger struct {
	to *Journal
	JournalRecord
	// dirty means that the record has changes.
	dirty bool
}

func newLedger(j *Journal) *ledger {
	l := &ledger{to: j}
	l.Progress = j.State.Progress
	l.Progress.Counts = map[string]int64{}
	maps.Copy(l.Progress.Counts, j.State.Counts)
	return l
}

// record notes the final result of a row's attempt.
func (l *ledger) record(row int64, r result) {
	l.dirty = true
	switch r.fate {
	case applied:
		l.Applied = append(l.Applied, row)
		l.Progress.Counts[r.text]++
	case bad:
		if l.Bad == nil {
			l.Bad = map[int64]string{}
		}
		l.Bad[row] = r.text
	default:
		l.NotRun = append(l.NotRun, row)
	}
}

// see notes that a row is sent or retired. From then on, it must not change.
func (l *ledger) see(t *task) {
	l.dirty = true
	if p := &l.Progress; t.index >= p.Seen {
		p.Seen = t.index + 1
		p.SeenLine = t.Line
		p.Digest = t.chain
		p.Finished = time.Time{}
	}
}

func (l *ledger) commit() error {
	if !l.dirty {
		return nil
	}
	if err := l.to.Commit(&l.JournalRecord); err != nil {
		return journalError(err)
	}
	l.JournalRecord = JournalRecord{Progress: l.Progress, Applied: l.Applied[:0]}
	l.dirty = false
	return nil
}
