package query

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// lookup finds actors by their indexes.
type lookup struct {
	env    *shared.Env
	state  *apply.State
	master Master // may be nil
}

// IndexCache has the committed row of an index once a lookup has found it ready. That row changes
// only if the master drops the index, and the cache with it.
type IndexCache struct{ ready *messages.IndexRow }

// findActors lists or counts the actors that match a filter. If the index is not ready, the
// answer has only its status.
func (l lookup) findActors(pt *apply.Partition, ask *messages.FindActors) (*messages.FoundActors, error) {
	b := l.env.Cfg.Behaviors[ask.GetKind()]
	if b == nil {
		return nil, &actors.Error{Code: actors.CodeNotFound, Message: fmt.Sprintf(
			"no behavior of kind %q on the node that serves partition %d; run the same program on every node",
			ask.GetKind(), pt.Number)}
	}
	matching, err := b.Plan(ask)
	if err != nil {
		return nil, err
	}
	left := &lookupBudget{entries: l.env.Budget(), states: l.env.Budget(), bytes: l.env.Cfg.Limits.AnswerBytes}
	found, err := l.findIn(pt, ask, matching, left)
	if err != nil || !found.GetIndex().GetReady() {
		return found, err
	}
	others := l.state.Partitions()[pt.Offset+1:]
	for _, other := range others[:min(uint64(len(others)), uint64(ask.GetOthers()))] {
		if left.entries.Spent() || left.states.Spent() || left.bytes < 0 {
			break
		}
		more, err := l.findIn(other, ask, matching, left)
		if err != nil || !more.GetIndex().GetReady() {
			return found, err
		}
		more.Index, found.Others = nil, append(found.Others, more)
	}
	return found, nil
}

// lookupBudget limits what one question reads, and the size of its answer.
type lookupBudget struct {
	entries, states *shared.Budget
	bytes           int
}

// findIn returns the answer of one partition.
func (l lookup) findIn(
	pt *apply.Partition, ask *messages.FindActors, matching *index.Range, left *lookupBudget,
) (found *messages.FoundActors, err error) {
	found = &messages.FoundActors{}
	if found.Index, err = l.declaredIndex(pt, ask.GetKind(), matching.Index); err != nil || !found.GetIndex().GetReady() {
		return found, err
	}
	if err := l.collect(pt, ask, matching, left, found); !errors.Is(err, rows.ErrStop) {
		found.Next = nil
		return found, err
	}
	return found, nil
}

// collect adds the actors of a range to an answer. It returns rows.ErrStop if there are more.
func (l lookup) collect(
	pt *apply.Partition, ask *messages.FindActors, matching *index.Range, left *lookupBudget,
	found *messages.FoundActors,
) error {
	kind, limit := ask.GetKind(), ListMax
	if n := int(ask.GetLimit()); n > 0 {
		limit = min(n, ListMax)
	}
	head := len(rows.IndexEntryKey(kind, nil))
	from, to := rows.IndexEntryKey(kind, matching.From), rows.IndexEntryKey(kind, matching.To)
	var entries [][]byte
	// States are read after the scan: a store need not allow reads during one.
	scanned := pt.ScanIndex(from, to, func(key, _ []byte) error {
		if left.entries.Spent() || len(entries) == limit || left.bytes < 0 {
			return rows.ErrStop
		}
		left.entries.Spend(len(key))
		if ask.GetCount() {
			found.Next = append(found.Next[:0], key[head:]...)
			found.Count++
		} else {
			entries, left.bytes = append(entries, bytes.Clone(key[head:])), left.bytes-2*len(key)
		}
		return nil
	})
	for _, entry := range entries {
		if left.states.Spent() {
			return rows.ErrStop
		}
		key := index.Key(entry)
		row, err := pt.Actor(actors.ActorID{Kind: kind, Key: key})
		if err != nil {
			return err
		}
		left.states.Spend(len(row.GetState()))
		found.Next = entry
		found.Actors = append(found.Actors, &messages.FoundActor{Position: entry, Actor: &messages.ListedActor{
			Key: key, Version: row.GetVersion(), StateBytes: uint64(len(row.GetState())),
			BehaviorVersion: row.GetBehaviorVersion(), Values: matching.Index.Values(row.GetState()),
		}})
	}
	return scanned
}

// declaredIndex returns the status of an index that this program declares.
func (l lookup) declaredIndex(pt *apply.Partition, kind string, x *index.Index) (*messages.IndexStatus, error) {
	stored, err := l.indexRow(pt, kind, x.ID)
	if err != nil {
		return nil, err
	}
	if stored != nil {
		status := indexStatus(x.ID, stored)
		status.Name, status.Declared = x.Name, true
		return status, nil
	}
	// A kind without actors has no IndexRows, and nothing to build.
	first, err := ListActors(pt, &messages.ListActors{Kind: kind, Limit: 1}, l.env.Budget())
	empty := len(first.GetActors()) == 0 && !first.GetMore()
	return &messages.IndexStatus{
		Id: x.ID, Name: x.Name, Declared: true, Ready: empty, AwaitsUpgrade: !empty && !l.env.WritesLevel2(),
	}, err
}

// indexRow returns the committed row of an index; nil: there is none.
func (l lookup) indexRow(pt *apply.Partition, kind string, id uint64) (*messages.IndexRow, error) {
	var cache *IndexCache
	if l.master != nil {
		cache = l.master.IndexCache(pt, kind, id)
	}
	if cache != nil && cache.ready != nil {
		return cache.ready, nil
	}
	stored, err := pt.IndexRows(rows.IndexKey(kind, id))
	if err != nil || len(stored) == 0 {
		return nil, err
	}
	if cache != nil && stored[0].GetReady() {
		cache.ready = stored[0]
	}
	return stored[0], nil
}

func indexStatus(id uint64, row *messages.IndexRow) *messages.IndexStatus {
	return &messages.IndexStatus{
		Id: id, Name: row.GetName(), Ready: row.GetReady(), Built: row.GetBuilt(),
		Total: max(row.GetTotal(), row.GetBuilt()),
	}
}

// listIndexes returns the status of the declared and the stored indexes of a kind.
func (l lookup) listIndexes(pt *apply.Partition, kind string) (*messages.IndexList, error) {
	list := &messages.IndexList{}
	if b := l.env.Cfg.Behaviors[kind]; b != nil {
		for _, x := range b.Indexes() {
			status, err := l.declaredIndex(pt, kind, x)
			if err != nil {
				return nil, err
			}
			list.Indexes = append(list.Indexes, status)
		}
	}
	stored, err := pt.IndexRows(rows.IndexPrefix(kind))
	for _, row := range stored {
		id := index.ID(row.GetFields())
		if !slices.ContainsFunc(list.GetIndexes(), func(s *messages.IndexStatus) bool { return s.GetId() == id }) {
			list.Indexes = append(list.Indexes, indexStatus(id, row))
		}
	}
	return list, err
}
