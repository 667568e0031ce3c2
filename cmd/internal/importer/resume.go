package importer

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"time"
)

// skippedReason is the reason for a row in doubt that the user has skipped.
const skippedReason = "IN DOUBT: an interrupted import may have applied this row; check the actor before you import it"

// resume brings the run to where the journal ends. It sends no row.
func (r *run) resume(ctx context.Context) error {
	// First, because the cluster forgets outcomes while a large file is read.
	started, doubts, askErr := r.resolve()
	if err := r.ledger.commit(); err != nil {
		return err
	}
	if err := r.reread(ctx); err != nil {
		return err
	}
	switch {
	case askErr != nil:
		return askErr
	case len(doubts) > 0 && r.cfg.InDoubt == Stop:
		return ErrInDoubt
	}
	for _, row := range doubts {
		if r.cfg.InDoubt == Skip {
			r.ledger.record(row, badResult(skippedReason))
			r.ledger.Progress.Skipped++
		} else {
			r.ledger.record(row, result{fate: notRun})
		}
	}
	if err := r.ledger.commit(); err != nil {
		return err
	}
	for _, t := range r.pending {
		if reason, settled := r.cfg.Journal.State.Settled[t.index]; settled {
			t.settled, t.Problem = true, reason
		}
		t.reply, t.started = started[t.index]
		r.backlog.add(t)
	}
	r.pending = nil
	if p := &r.ledger.Progress; !p.Claimed && r.claim != nil {
		p.Claimed = true // committed with the first rows
		return r.claim.take()
	}
	return nil
}

// resolve records the outcomes of the rows that were in flight. It returns the replies for the rows that have
// further steps, and the rows whose outcome the cluster has forgotten.
func (r *run) resolve() (started map[int64][]byte, doubts []int64, err error) {
	started = map[int64][]byte{}
	requests := slices.Collect(maps.Values(r.cfg.Journal.State.Sent))
	now := r.cfg.Now()
	for i, result := range askOutcomes(r.cfg.Cluster, requests, func(q JournalRequest) time.Duration { return ageOf(q, now) }) {
		switch row := requests[i].Row; {
		case result.fate == unknown:
			err = result.err
		case result.fate == forgotten:
			doubts = append(doubts, row)
		case result.fate == applied && r.cfg.Steps:
			started[row] = result.reply
		default:
			r.ledger.record(row, result)
		}
	}
	return started, doubts, err
}

// reread reads the rows that the journal has seen, and at least one batch. It returns ErrChanged
// unless they are the same as before.
func (r *run) reread(ctx context.Context) error {
	p := &r.ledger.Progress
	var read int64
	var pending []*task
	for first := true; first || read < p.Seen; first = false {
		switch {
		case errors.Is(r.end, io.EOF):
			return ErrChanged
		case r.end != nil:
			return r.end
		}
		var b batch
		select {
		case b = <-r.batches:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		r.end, read = b.err, read+int64(len(b.tasks))
		if first && len(b.tasks) > 0 && !r.cfg.DryRun {
			r.claim = newClaim(r.cfg.Cluster, r.cfg.Name, b.tasks[len(b.tasks)-1].chain, p.Owner)
		}
		for i := range b.tasks {
			switch t := &b.tasks[i]; {
			case t.index == p.Seen-1 && t.chain != p.Digest:
				return ErrChanged
			case t.index >= p.Done:
				pending = append(pending, t)
			case t.Release != nil:
				t.Release()
			}
		}
	}
	r.pending = pending
	return nil
}
