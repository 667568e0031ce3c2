package pointintime

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// Turn is an archived turn. Its messages are valid only during the call that gets it; their strings and byte slices
// stay valid.
type Turn struct {
	*messages.Turn
	// Index and Time are those of its entry.
	Partition, Index uint64
	Time             time.Time
	// Release ran the turn's handler; empty if the log does not say.
	Release string
	// Marked is the result of Config.Mark.
	Marked bool
	// Transaction is set only with Config.Transactions. It gets its remaining parts later in the replay.
	Transaction *Transaction
}

func (e *entry) turn(t *messages.Turn) Turn {
	return Turn{Turn: t, Partition: e.group + uint64(t.GetOffset()), Index: e.index, Time: time.Unix(0, e.time)}
}

// History visits an actor's turns in a period, each with the actor's row before and after it. A row is nil while the
// actor does not exist.
func (a *Archive) History(
	ctx context.Context, id actors.ActorID, from, to time.Time, visit func(t Turn, before, after *messages.ActorRow) error,
) error {
	base, err := a.openBase(ctx, from, to)
	if err != nil {
		return err
	}
	defer base.Close()
	logs := a.logsAfter(base.Manifest(), id, to)
	key := rows.RelativeKey(rows.ActorKey(0, id))
	var row *messages.ActorRow
	err = base.Chunks(logs.first, func(c *messages.BackupChunk) error {
		for _, stored := range c.GetRows() {
			if bytes.Equal(stored.GetKey(), key) {
				row = &messages.ActorRow{}
				return proto.Unmarshal(stored.GetValue(), row)
			}
		}
		return ctx.Err()
	})
	if err != nil {
		return fmt.Errorf("the base backup %s: %w", base.Location(), err)
	}
	releases := newReleases()
	return logs.readPartition(ctx, func(e *entry) (err error) {
		releases.enter(e)
		for _, t := range e.effects.GetTurns() {
			if t.GetKey() != id.Key || t.GetKind() != id.Kind {
				continue
			}
			turn := releases.turn(e, t)
			before := row
			row, err = turnview.RowAfter(before, t)
			if err == nil && e.time >= from.UnixNano() {
				err = visit(turn, before, row)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// Erasures visits the turns that erased actors after a time, also beyond gaps. It may repeat a turn. It continues after
// a damaged segment, and returns that error at the end.
func (a *Archive) Erasures(ctx context.Context, after time.Time, visit func(Turn) error) error {
	var damage error
	for _, chain := range a.chains {
		reader := &archive.Reader{Store: a.folder, Chain: chain.Chain, Identities: a.identities}
		erasing := func(yield func(archive.Object, error) bool) {
			for o, err := range reader.Segments(ctx, after.Add(-time.Duration(aheadMin))) {
				if (err != nil || o.Erases) && !yield(o, err) {
					return
				}
			}
		}
		for s := range loadSegments(ctx, reader, erasing) {
			if errors.Is(s.err, archive.ErrDamaged) {
				damage = s.err
			} else if s.err != nil {
				return s.err
			} else if err := s.erasures(after, visit); err != nil {
				return err
			}
		}
	}
	return cmp.Or(ctx.Err(), damage)
}

func (s *segment) erasures(after time.Time, visit func(Turn) error) error {
	for i, r := range s.Header.GetRanges() {
		for _, stored := range s.Entries[i] {
			if stored.Time <= after.UnixNano() {
				continue
			}
			e := &entry{group: r.GetGroup(), index: stored.Index, time: stored.Time, data: stored.Data}
			err := e.decode()
			for _, t := range e.effects.GetTurns() {
				if err == nil && t.Erasure != nil {
					err = visit(e.turn(t))
				}
			}
			e.release()
			if err != nil {
				return err
			}
		}
	}
	return nil
}
