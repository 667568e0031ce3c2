package pointintime

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/decisions"
	"github.com/ringmaster/ringmaster/messages"
)

// load copies a partition of the base backup to the store, and undoes the conversions of [rows.View].
func (r *replay) load(ctx context.Context, partition uint64) error {
	space := rows.Space(0, partition)
	var applied *messages.AppliedRow
	err := r.base.Chunks(partition, func(c *messages.BackupChunk) error {
		ops := make([]rows.Op, 0, len(c.GetRows()))
		arena := rows.Arena{}
		for _, row := range c.GetRows() {
			wanted, err := r.inspect(partition, row)
			if err != nil {
				return err
			}
			if wanted {
				ops = append(ops, rows.Op{Kind: rows.Put, Key: arena.Key(space, row.GetKey()), Value: row.GetValue()})
			}
		}
		applied = c.GetApplied()
		return errors.Join(ctx.Err(), r.store.write(ops...))
	})
	if err != nil {
		return err
	}
	// The sessions of a backup have wall times, as in a log without leaps.
	applied.Measured = applied.GetMeasured() + applied.GetLeaps()
	applied.Leaps, applied.Generation = 0, 0
	if r.cfg.Only.Kind != "" {
		applied.Feeds = nil // the result needs no backlog
	}
	r.applied[partition] = applied
	for _, d := range applied.GetLastSends() {
		r.streams.of(partition, d.GetPartition()).sent = d.GetSequence()
	}
	return r.placeCursors(space, applied)
}

// inspect records the received sends in a row of the base backup, and reports whether the replay needs the row.
func (r *replay) inspect(partition uint64, row *messages.Row) (wanted bool, err error) {
	source, isStream := rows.SenderOf(row.GetKey())
	if !isStream && r.cfg.Only.Kind == "" {
		return true, nil
	}
	parsed, err := rows.Parse(row)
	if err != nil {
		return false, err
	}
	if session, _ := parsed.Value.(*messages.SessionRow); isStream {
		s := r.streams.of(source, partition)
		s.receiveBelow(session.GetLowWater())
		for _, a := range session.GetAnswers() {
			s.receive(a.GetSequence())
		}
	}
	if decisions.Needs(parsed) {
		return r.cfg.Keep == nil, nil
	}
	return parsed.Sort == "send" || r.selects(parsed.Kind, parsed.Key), nil
}

// placeCursors gives the cursors of subscriptions positions in the log again. In a backup, they count its events.
func (r *replay) placeCursors(space uint64, applied *messages.AppliedRow) error {
	from := rows.ActorKey(space, actors.ActorID{Kind: actors.SubscriptionKind})
	return r.store.Scan(from, rows.PrefixEnd(from), func(key, value []byte) (err error) {
		row, state := &messages.ActorRow{}, &messages.SubscriptionState{}
		if err := errors.Join(proto.Unmarshal(value, row), proto.Unmarshal(row.GetState(), state)); err != nil {
			return rows.Corrupt("subscription", key, err)
		}
		cursor := state.GetCursor()
		if cursor.GetAfter().GetIndex() == 0 {
			return nil // the catalog, or a cursor whose next event has expired
		}
		cursor.After, err = r.eventPosition(space, applied, cursor.GetAfter().GetNumber())
		if err != nil {
			return err
		}
		row.State = rows.PutMessage(nil, state).Value
		return r.store.write(rows.PutMessage(key, row))
	})
}

// eventPosition returns the position after the first count events of a partition.
func (r *replay) eventPosition(space uint64, applied *messages.AppliedRow, count uint32) (*messages.EventPosition, error) {
	at := &messages.EventPosition{Index: applied.GetEventsCutIndex(), Number: applied.GetEventsCutNumber()}
	from, to := rows.EventSpan(space)
	err := r.store.Scan(from, to, func(key, _ []byte) error {
		if count == 0 {
			return rows.ErrStop
		}
		parsed, err := rows.Parse(&messages.Row{Key: rows.RelativeKey(key)})
		if err == nil {
			at, count = parsed.At, count-1
		}
		return err
	})
	if errors.Is(err, rows.ErrStop) {
		err = nil
	}
	return at, err
}
