package backend

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// historyBytesMax is how much of a log one page reads. A longer search continues with the
// next page.
const historyBytesMax = 32 << 20

// Turns reads an actor's turns from the log on this node, the newest first. It needs the
// engine only for the index of the newest committed entry.
func (o *Operations) Turns(ctx context.Context, partition uint64, id actors.ActorID, before uint64, limit int) (*apitypes.TurnPage, error) {
	now, err := o.Status.Status(ctx)
	if err != nil {
		return nil, err
	}
	// A replica that is missing, loading or stopped reports no committed entry.
	if partition >= uint64(len(now.Partitions)) || now.Partitions[partition].Commit == 0 {
		return nil, &actors.Error{
			Code: messages.Code_CODE_UNAVAILABLE, Partition: partition,
			Message: fmt.Sprintf("this node has no log of partition %d; retry, and see 'ringmaster status' if that lasts", partition),
		}
	}
	end := now.Partitions[partition].Commit + 1
	if before > 0 {
		end = min(end, before)
	}
	h := historyReader{id: id, limit: limit, decided: before > 0, page: &apitypes.TurnPage{}}
	spans, err := logsOf(o.Store, partition, end)
	for _, s := range slices.Backward(spans) {
		if err == nil {
			err = o.Store.ScanBack(s.from, s.to, h.visit(ctx))
		}
	}
	for _, s := range spans {
		if h.page.Begins == 0 && (err == nil || errors.Is(err, rows.ErrStop)) {
			err = o.Store.Scan(s.from, s.to, h.begin)
		}
	}
	if err != nil && !errors.Is(err, rows.ErrStop) {
		return nil, fmt.Errorf("read the log of partition %d: %w", partition, err)
	}
	return h.page, o.addReleases(&h, spans, &now.Partitions[partition])
}

type keySpan struct{ from, to []byte }

// logsOf returns where a store has the entries of a partition before an index, the oldest
// first and without gaps. Entries from before a split are in the log of the former group.
func logsOf(store rows.Store, partition, end uint64) ([]keySpan, error) {
	replicas, err := rows.List(store)
	if err != nil {
		return nil, err
	}
	var spans []keySpan
	for _, row := range slices.Backward(replicas) {
		group := row.GetPartition()
		applied := &messages.AppliedRow{}
		if group > partition {
			continue
		}
		if err := rows.ReadMeta(store, group, rows.MetaApplied, applied); err != nil {
			return nil, err
		}
		if len(spans) > 0 {
			split := rows.SplitOf(applied, partition)
			if split == nil {
				continue
			}
			cut := &messages.TruncatedRow{}
			newer := rows.PartitionOf(spans[0].from)
			_, kept, err := store.Get(rows.LogKey(newer, split.GetIndex()+1))
			if err := cmp.Or(err, rows.ReadMeta(store, newer, rows.MetaTruncated, cut)); err != nil ||
				(!kept && cut.GetIndex() != split.GetIndex()) {
				return spans, err
			}
			end = min(end, split.GetIndex()+1)
		}
		spans = slices.Insert(spans, 0, keySpan{rows.LogKey(group, 0), rows.LogKey(group, end)})
	}
	return spans, nil
}

// begin finds the oldest entry with effects.
func (h *historyReader) begin(key, value []byte) error {
	e, err := turnview.DecodeEntry(value)
	if err != nil || e == nil {
		return err
	}
	h.page.Begins = rows.LogIndex(key)
	h.page.BeginsAt = time.Unix(0, e.GetTime()).UTC()
	return rows.ErrStop
}

// historyReader selects the turns of one actor.
type historyReader struct {
	id    actors.ActorID
	limit int
	bytes int
	page  *apitypes.TurnPage
	// decided is set once the actor's earlier prepared turns are known to have decisions, or belong to another page.
	decided bool
	// decision is the place in the page, counted from 1, of a turn whose prepared turn is still to be read.
	decision int
	// ranAt has, for each turn of the page, the entry in whose term its handler ran.
	ranAt []entryID
}

func (h *historyReader) visit(ctx context.Context) func(key, value []byte) error {
	return func(key, value []byte) error {
		index := rows.LogIndex(key)
		h.bytes += len(value)
		if h.page.Next == 0 && (len(h.page.Turns) >= h.limit || h.bytes > historyBytesMax) {
			h.page.Next = index + 1
		}
		if h.page.Next > 0 && (h.decision == 0 || h.bytes > 2*historyBytesMax) {
			return rows.ErrStop
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if !bytes.Contains(value, []byte(h.id.Key)) {
			return nil
		}
		e, err := turnview.DecodeEntry(value)
		if err != nil {
			return fmt.Errorf("entry %d: %w", index, err)
		}
		for _, t := range slices.Backward(e.GetTurns()) {
			if t.GetKind() == h.id.Kind && t.GetKey() == h.id.Key {
				if t.GetErasure() != nil {
					return rows.ErrStop // the log has the earlier turns only until the next purge
				}
				h.add(apitypes.LoggedTurn{Turn: t, Index: index, Term: e.GetTerm(), Time: time.Unix(0, e.GetTime()).UTC()})
			}
		}
		return nil
	}
}

// add takes the next older turn. A full page only takes the prepared turn of its oldest decision.
func (h *historyReader) add(t apitypes.LoggedTurn) {
	if t.GetPrepared() != nil && h.decided {
		if h.decision > 0 {
			h.page.Turns[h.decision-1].Preparation = t.GetPrepared()
			h.ranAt[h.decision-1] = entryID{t.Index, t.Term}
			h.decision = 0
		}
		return
	}
	h.decided = h.decided || t.GetDecides() || t.GetPrepared() != nil
	if h.page.Next > 0 || protocol.RunsAgain(t.GetRejection()) {
		return
	}
	h.page.Turns = append(h.page.Turns, t)
	h.ranAt = append(h.ranAt, entryID{t.Index, t.Term})
	if t.GetDecides() {
		h.decision = len(h.page.Turns)
	}
}

// TransactionParts reads a page of a group's log on this node. It needs no majority.
func (o *Operations) TransactionParts(group, from uint64) (*turnview.PartPage, error) {
	return turnview.ReadParts(o.Store, group, from)
}
