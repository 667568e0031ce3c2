package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/ringmaster/ringmaster/cluster/webhook"
)

const (
	entriesSuffix = "_entries"
	// nameBytesMax is PostgreSQL's limit, beyond which it truncates names. The name of a kind always fits.
	nameBytesMax = 63
	// The timeouts are longer than a node waits, so that slow writes and the removal of millions of rows can finish. The
	// next attempt then finds them done.
	writeTimeout   = time.Minute
	removalTimeout = time.Hour
)

// errOutOfStep makes the partition start a new copy.
var errOutOfStep = errors.New("asking for a new copy")

// checkpointError is the stored checkpoint, if a batch expects another one.
type checkpointError string

func (e checkpointError) Error() string { return "the mirror has the checkpoint " + string(e) }

// mirror stores batches in PostgreSQL. It is safe for concurrent use.
type mirror struct {
	pool   *pgxpool.Pool
	schema string
	// tables maps the kinds whose tables are known to exist to their names.
	tables sync.Map
}

func openMirror(ctx context.Context, database, schema string) (*mirror, error) {
	if limit := nameBytesMax - len(entriesSuffix); schema == "" || len(schema) > limit {
		return nil, fmt.Errorf("-schema must have 1 to %d bytes", limit)
	}
	pool, err := connect(ctx, database)
	if err != nil {
		return nil, err
	}
	return &mirror{pool: pool, schema: schema}, nil
}

// store writes a batch and its partition's progress in one transaction.
func (m *mirror) store(ctx context.Context, b *batch) error {
	err := m.write(ctx, b)
	if err != nil {
		m.tables.Delete(b.kind) // somebody may have dropped them
		prepareRetry(ctx, m.pool, err)
	}
	return err
}

func (m *mirror) write(ctx context.Context, b *batch) error {
	t, err := m.tablesOf(ctx, b.kind)
	if err != nil {
		return fmt.Errorf("prepare the tables: %w", err)
	}
	limit := writeTimeout
	if b.removesActors() {
		limit = removalTimeout
	}
	writing, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	tx, err := m.pool.BeginTx(ctx, transaction)
	if err != nil {
		return err
	}
	defer tx.Rollback(writing) //nolint:errcheck // it does nothing after the commit, and a failure closes the connection
	first, last := b.changes[0], b.changes[len(b.changes)-1]
	stored, err := t.lockProgress(ctx, tx, first.Partition)
	if err != nil {
		return err
	}
	if err := checkOrder(first, stored); err != nil || last.Version <= stored.version {
		return err
	}
	o, err := b.outcomeAfter(stored.version)
	if err != nil {
		return err
	}
	if err := tx.SendBatch(writing, t.writes(o, last)).Close(); err != nil {
		return err
	}
	return tx.Commit(writing)
}

// checkOrder checks that a batch continues or repeats what the mirror has of its partition.
func checkOrder(first *change, stored progress) error {
	epoch, _, _ := strings.Cut(stored.version, "-")
	unexpected := stored.checkpoint != "" && stored.checkpoint != first.PreviousCheckpoint
	startsNewCopy := first.eventType == webhook.CopyStarted && first.Version > stored.version
	switch {
	case unexpected && first.PreviousCheckpoint != "":
		return checkpointError(stored.checkpoint)
	case unexpected && !startsNewCopy:
		return fmt.Errorf("the cluster has gone back to a time before it sent checkpoints; %w", errOutOfStep)
	case first.Previous > stored.version:
		return fmt.Errorf("the mirror lacks earlier changes; %w", errOutOfStep)
	case first.Version < epoch:
		// The response to a late duplicate does not count. Any other sender must not see its changes ignored.
		return fmt.Errorf("the mirror has a later copy (from a second feed of this kind, or a clock that was ahead); %w", errOutOfStep)
	}
	return nil
}

func (m *mirror) tablesOf(ctx context.Context, kind string) (*tables, error) {
	if known, ok := m.tables.Load(kind); ok {
		return known.(*tables), nil
	}
	t := newTables(m.schema, kind)
	if err := pgx.BeginTxFunc(ctx, m.pool, transaction, func(tx pgx.Tx) error { return t.create(ctx, tx) }); err != nil {
		return nil, err
	}
	m.tables.Store(kind, t)
	return t, nil
}
