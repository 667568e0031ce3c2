package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
)

const (
	// fencesMax limits how often a row is sent again after an attempt without an answer.
	fencesMax = 2
	// progressInterval is the time between two calls of OnProgress.
	progressInterval = 200 * time.Millisecond
)

// A run is one execution of an import, from its start or from an interruption.
type run struct {
	cfg     Config
	ledger  *ledger
	sender  *sender
	backlog backlog
	// claim is nil without rows, and in a dry run.
	claim *claim

	batches  <-chan batch
	stopFeed context.CancelFunc
	// pending holds the rows that resume has read but not yet decided on.
	pending []*task
	// end is the error of the last batch. The rows before it are still imported.
	end error
	// stop is why no further rows are sent.
	stop     error
	inFlight int
}

func newRun(ctx context.Context, cfg Config) *run {
	ctx, stop := context.WithCancel(ctx)
	return &run{
		cfg: cfg, ledger: newLedger(cfg.Journal), backlog: backlog{newest: map[actors.ActorID]*task{}},
		sender:  &sender{cluster: cfg.Cluster, now: cfg.Now, arrived: make(chan struct{}, 1)},
		batches: feed(ctx, cfg.Next), stopFeed: stop,
	}
}

func (r *run) close() {
	r.stopFeed()
	for _, t := range slices.Concat(r.pending, r.backlog.tasks) {
		if t.Release != nil {
			t.Release()
		}
	}
}

func (r *run) loop(ctx context.Context) error {
	progress := time.NewTicker(progressInterval)
	defer progress.Stop()
	for {
		if r.stop == nil {
			r.stop = context.Cause(ctx)
		}
		if err := r.pass(ctx); err != nil {
			return err
		}
		switch {
		case r.end != nil && len(r.backlog.tasks) == 0:
			return r.finish()
		case r.stop != nil && r.inFlight == 0:
			return r.stop
		}
		batches := r.batches
		canceled := ctx.Done()
		if r.stop != nil {
			canceled = nil
		}
		if !r.wantsRows() {
			batches = nil
		}
		select {
		case b := <-batches:
			r.admit(b)
		case <-r.sender.arrived:
		case <-canceled:
		case <-progress.C:
			r.cfg.OnProgress(&r.ledger.Progress)
		}
	}
}

// wantsRows reports whether to read on. Enough rows for the next passes are as good as more.
func (r *run) wantsRows() bool {
	return r.end == nil && r.stop == nil && !r.backlog.full() && len(r.backlog.fresh) < r.cfg.Concurrency
}

func (r *run) admit(b batch) {
	for i := range b.tasks {
		r.backlog.add(&b.tasks[i])
	}
	r.end = b.err
}

// pass records the results that have arrived, and sends the rows that there is room for.
func (r *run) pass(ctx context.Context) error {
	for r.wantsRows() && len(r.batches) > 0 {
		r.admit(<-r.batches)
	}
	for _, a := range r.sender.takeEnded() {
		r.conclude(a)
	}
	attempts := r.prepare()
	if err := r.retire(); err != nil {
		return journalError(err)
	}
	if err := r.ledger.commit(); err != nil {
		return err
	}
	for i := range attempts {
		r.sender.send(ctx, &attempts[i])
	}
	return nil
}

// conclude acts on the result of an attempt.
func (r *run) conclude(a *attempt) {
	r.inFlight--
	t, fate := a.task, a.result.fate
	a.recorded = fate != unknown && fate != forgotten
	if a.recorded {
		r.ledger.record(t.index, a.result)
	}
	switch {
	case fate == bad:
		t.Problem = a.result.text
		r.backlog.settle(t)
	case fate == applied:
		r.backlog.settle(t)
	case fate == fenced && t.fences < fencesMax:
		t.fences++
		r.backlog.putBack(t)
	case r.stop == nil:
		r.stop = fmt.Errorf("line %d: %w", t.Line, a.result.err)
	}
}

// prepare chooses the next rows, and adds their numbers to the next commit.
func (r *run) prepare() (attempts []attempt) {
	for r.stop == nil && r.inFlight < r.cfg.Concurrency {
		t := r.backlog.take()
		if t == nil {
			break
		}
		r.ledger.see(t)
		if r.cfg.DryRun && !r.cfg.Steps {
			r.ledger.record(t.index, result{fate: applied, text: Valid})
			r.backlog.settle(t)
			continue
		}
		t.started = t.started || r.cfg.DryRun
		if attempts == nil {
			attempts = make([]attempt, 0, r.cfg.Concurrency-r.inFlight)
		}
		attempts = append(attempts, attempt{task: t})
		r.inFlight++
	}
	if len(attempts) == 0 || r.cfg.DryRun {
		return attempts
	}
	now := r.cfg.Now().Round(0)
	if r.sender.rotate(now) {
		r.claim.renew(now)
	}
	if batch := r.sender.number(attempts, now); len(batch.Requests) > 0 {
		r.ledger.Sent = append(r.ledger.Sent, batch)
	}
	return attempts
}

// retire removes the oldest rows while they are settled, so bad rows are reported in order.
func (r *run) retire() error {
	p := &r.ledger.Progress
	for t := r.backlog.retire(); t != nil; t = r.backlog.retire() {
		r.ledger.see(t)
		p.Done, p.DoneLine = t.index+1, t.Line
		if t.Problem != "" {
			w, err := r.cfg.Journal.BadRows(r.cfg.BadHeader)
			if err == nil {
				err = t.WriteBad(w, t.Problem)
			}
			if err != nil {
				return err
			}
			p.Bad++
			r.cfg.OnBad(Finding{t.Line, t.Actor.Kind, t.Actor.Key, t.Problem})
		}
		if t.Release != nil {
			t.Release()
		}
	}
	return nil
}

// finish ends an import that has settled all rows that it could read.
func (r *run) finish() error {
	p := &r.ledger.Progress
	switch {
	case !errors.Is(r.end, io.EOF):
		return r.end
	case !p.Finished.IsZero():
		return nil
	case r.cfg.Journal.State.BadBytes > 0:
		p.BadFile = r.cfg.BadFile()
	}
	p.Finished = r.cfg.Now()
	r.ledger.dirty = true
	return r.ledger.commit()
}

// unknown returns the rows that may have been sent and have no result in the journal.
func (r *run) unknown() (rows []Finding) {
	for _, t := range slices.Concat(r.pending, r.backlog.tasks) {
		if _, sent := r.cfg.Journal.State.Sent[t.index]; sent {
			rows = append(rows, Finding{Line: t.Line, Kind: t.Actor.Kind, Key: t.Actor.Key})
		}
	}
	return rows
}
