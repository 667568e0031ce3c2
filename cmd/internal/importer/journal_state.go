package importer

import (
	"maps"
	"time"
)

// JournalState is what is known about an import. Rows are numbered from 0, in the order of the file.
type JournalState struct {
	Progress
	// Settled maps each row from Done on that has a result to the reason for a bad row, else "".
	Settled map[int64]string
	// Sent holds the rows that may have been sent and have no result.
	Sent map[int64]JournalRequest
}

// Progress is the part of the state that every record repeats.
type Progress struct {
	// Owner is a random number that identifies this journal to the cluster.
	Owner uint32 `json:"owner"`
	// Rules is the version of the rules by which the import began to read its file; 0 for the first.
	// A program that lacks the field drops it. Digest protects the rows in either case.
	Rules int `json:"rules,omitempty"`
	// Claimed means that the import need not look for others of the same rows.
	Claimed bool `json:"claimed,omitempty"`
	// All rows before Done have their result, and the bad ones are written. No row from Seen on was
	// sent. DoneLine and SeenLine are the lines of the last rows before them.
	Done     int64 `json:"done"`
	DoneLine int64 `json:"done_line"`
	Seen     int64 `json:"seen"`
	SeenLine int64 `json:"seen_line"`
	// Digest identifies the content of the rows before Seen.
	Digest uint64 `json:"digest"`
	// Counts maps each outcome to its number of successful rows.
	Counts map[string]int64 `json:"counts,omitempty"`
	// Bad counts the bad rows before Done.
	Bad int64 `json:"bad"`
	// Skipped counts the rows in doubt that were treated as bad.
	Skipped int64 `json:"skipped,omitempty"`
	// BadBytes is the size of the bad rows that are written and not published.
	BadBytes int64 `json:"bad_bytes"`
	// BadFile is the name under which the bad rows were last published, relative to the
	// journal's directory.
	BadFile string `json:"bad_file,omitempty"`
	// Finished is when the import reached the end of its file; zero while it has not.
	Finished time.Time `json:"finished,omitzero"`
}

// A JournalRequest identifies the command of a row to the cluster.
type JournalRequest struct {
	Row       int64  `json:"r"`
	Partition uint64 `json:"p"`
	Sequence  uint64 `json:"s"`
	LowWater  uint64 `json:"l"`
	// Session is the session of the request's batch.
	Session *JournalSession `json:"-"`
}

// A JournalSession numbers requests.
type JournalSession struct {
	ID []byte `json:"id"`
	// Time is no later than the sending of any request that refers to this value.
	Time time.Time `json:"time"`
}

// A JournalBatch has requests that are sent together.
type JournalBatch struct {
	Session  JournalSession   `json:"session"`
	Requests []JournalRequest `json:"requests"`
}

// A JournalRecord is one atomic change of the state. Its results precede its batches.
type JournalRecord struct {
	Format   int      `json:"format"`
	Progress Progress `json:"progress"`
	// Applied, Bad and NotRun are results of rows. A row that did not run can be sent again.
	Applied []int64          `json:"applied,omitempty"`
	Bad     map[int64]string `json:"bad,omitempty"`
	NotRun  []int64          `json:"not_run,omitempty"`
	Sent    []JournalBatch   `json:"sent,omitempty"`
}

// HasEffects reports whether the import may have changed the cluster.
func (s *JournalState) HasEffects() bool {
	return len(s.Counts) > 0 || len(s.Sent) > 0 || s.Skipped > 0
}

func newState() JournalState {
	return JournalState{Settled: map[int64]string{}, Sent: map[int64]JournalRequest{}}
}

func (s *JournalState) apply(r *JournalRecord) {
	for row := s.Done; row < min(r.Progress.Done, s.Seen); row++ {
		delete(s.Settled, row)
	}
	s.Progress = r.Progress
	s.Counts = maps.Clone(r.Progress.Counts)
	settle := func(row int64, reason string) {
		delete(s.Sent, row)
		if row >= s.Done {
			s.Settled[row] = reason
		}
	}
	for _, row := range r.Applied {
		settle(row, "")
	}
	for row, reason := range r.Bad {
		settle(row, reason)
	}
	for _, row := range r.NotRun {
		delete(s.Sent, row)
	}
	for _, batch := range r.Sent {
		session := batch.Session
		for _, request := range batch.Requests {
			request.Session = &session
			s.Sent[request.Row] = request
		}
	}
}

// snapshot returns the record that leads from nothing to the state.
func (s *JournalState) snapshot() *JournalRecord {
	r := &JournalRecord{Progress: s.Progress, Bad: map[int64]string{}}
	for row, reason := range s.Settled {
		if reason == "" {
			r.Applied = append(r.Applied, row)
		} else {
			r.Bad[row] = reason
		}
	}
	sessions := map[*JournalSession][]JournalRequest{}
	for _, request := range s.Sent {
		sessions[request.Session] = append(sessions[request.Session], request)
	}
	for session, requests := range sessions {
		r.Sent = append(r.Sent, JournalBatch{*session, requests})
	}
	return r
}
