package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/repartition"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// restore is a restore, or the abort of one, in progress.
type restore struct {
	o   *Operator
	cfg RestoreConfig
	in  *backup.Reader
	out *Restored
	// count is the number of the cluster's partitions. plan is nil if the backup has as many.
	count int
	plan  *repartition.Plan
	// rewind is nil unless the time is reset.
	rewind *repartition.Rewind
	// epoch is the epoch of the ring table that records the restore. age is the backup's age in nanoseconds.
	epoch uint64
	age   int64
	// restored counts the complete partitions.
	restored *backups.Tally

	mu       sync.Mutex
	topology *topology
	updated  time.Time
	updates  int
}

// refusedError is the reason why a partition rejects a backup permanently.
type refusedError struct{ reason string }

func (e *refusedError) Error() string { return e.reason }

// updateTable records the start or the end of the restore in the ring's table. The request
// is idempotent, so it is retried until a node confirms or rejects it.
func (r *restore) updateTable(ctx context.Context, m *messages.RestoreRequest, change *messages.RingChange) error {
	deadline := time.Now().Add(r.cfg.Patience)
	for attempt := 0; ; attempt++ {
		addresses := r.o.addresses()
		err := r.o.call(ctx, http.MethodPost, addresses[attempt%len(addresses)], apitypes.RestorePath, m, change)
		if err == nil || rejected(err) {
			return err
		}
		if time.Now().After(deadline) || ctx.Err() != nil {
			return fmt.Errorf("cannot record the restore in the ring table: %w", err)
		}
		if err := sched.Sleep(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}

// awaitService waits until all partitions serve clients.
func (r *restore) awaitService(ctx context.Context, count int) error {
	deadline := time.Now().Add(r.cfg.Patience)
	for p := uint64(1); p <= uint64(count); {
		state, err := r.sendOnce(ctx, p, nil)
		if err == nil && !state.GetElsewhere() && state.GetShut() == "" {
			p++
			continue
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("the backup is restored, but partition %d does not serve yet: %w",
				p, cmp.Or(err, errors.New(cmp.Or(state.GetShut(), "it has no master"))))
		}
		if err := sched.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
		if err := r.updateTopology(ctx); err != nil && ctx.Err() != nil {
			return err
		}
	}
	return nil
}

// eachPartition calls do for all partitions, cfg.Parallel at a time, until one fails.
func (r *restore) eachPartition(ctx context.Context, count int, do func(context.Context, uint64) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	sched.Limited(count, r.cfg.Parallel, func(i int) {
		if ctx.Err() != nil {
			return
		}
		if err := do(ctx, uint64(i+1)); err != nil {
			stop(err)
		}
	})
	return context.Cause(ctx)
}

// send sends a step to the master of a partition, and retries until the step is committed or
// rejected, or cfg.Patience has passed. Without a step it only reads the state.
func (r *restore) send(ctx context.Context, p uint64, step *messages.RestoreStep) (*messages.RestoreState, error) {
	deadline := time.Now().Add(r.cfg.Patience)
	for {
		state, err := r.sendOnce(ctx, p, step)
		switch {
		case rejected(err):
			return nil, err
		case err == nil && state.GetRefused() != "":
			return nil, &refusedError{state.GetRefused()}
		case err == nil && !state.GetElsewhere() && state.GetProblem() == "" && applied(step, state):
			return state, nil
		case err == nil && state.GetElsewhere():
			err = errors.New("its mastership is being transferred")
		case err == nil:
			err = errors.New(state.GetProblem())
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("no progress for %v: %w", r.cfg.Patience, err)
		}
		if err := sched.Sleep(ctx, 50*time.Millisecond); err != nil {
			return nil, err
		}
		if err := r.updateTopology(ctx); err != nil && ctx.Err() != nil {
			return nil, err
		}
	}
}

// applied reports whether a partition has applied a step.
func applied(step *messages.RestoreStep, state *messages.RestoreState) bool {
	switch {
	case step == nil:
		return true
	case step.GetDiscard():
		return state.GetProgress() == nil
	}
	return state.GetProgress().GetNext() > step.GetNumber()
}

func (r *restore) sendOnce(ctx context.Context, p uint64, step *messages.RestoreStep) (*messages.RestoreState, error) {
	r.mu.Lock()
	t := r.topology
	r.mu.Unlock()
	if t == nil {
		return &messages.RestoreState{Elsewhere: true}, r.updateTopology(ctx)
	}
	address, _ := t.master(p)
	if address == "" {
		return &messages.RestoreState{Elsewhere: true}, nil
	}
	response := &messages.RestoreAnswer{}
	var err error
	if step == nil {
		err = r.o.call(ctx, http.MethodPost, address, apitypes.RestoreStatePath, &messages.RestoreAsk{Partitions: []uint64{p}}, response)
	} else {
		err = r.o.call(ctx, http.MethodPost, address, apitypes.RestoreChunkPath, &messages.RestoreChunk{Step: step}, response)
	}
	switch {
	case err != nil:
		return nil, err
	case len(response.GetPartitions()) != 1:
		return nil, fmt.Errorf("%s: the response lacks the state of partition %d", nodehttp.HostPort(address), p)
	}
	return response.GetPartitions()[0], nil
}

// updateTopology finds the masters again, at most every 100 ms.
func (r *restore) updateTopology(ctx context.Context) error {
	r.mu.Lock()
	fresh := time.Since(r.updated) < 100*time.Millisecond
	r.updates++
	first := r.updates
	r.mu.Unlock()
	if fresh {
		return nil
	}
	t, err := r.o.topology(ctx, first)
	if err != nil {
		return err
	}
	r.mu.Lock()
	r.topology = t
	r.updated = time.Now()
	r.mu.Unlock()
	return nil
}
