package replica

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// findActors lists or counts the actors that match a filter. If the index is not ready, the
// answer has only its status.
func (st *committedState) findActors(ask *messages.FindActors) (*messages.FoundActors, error) {
	b := st.r.host.cfg.Behaviors[ask.GetKind()]
	if b == nil {
		return nil, &actors.Error{Code: actors.CodeNotFound, Message: fmt.Sprintf(
			"no behavior of kind %q on the node that serves partition %d; run the same program on every node", ask.GetKind(), st.r.partition)}
	}
	matching, err := b.Plan(ask)
	if err != nil {
		return nil, err
	}
	found := &messages.FoundActors{}
	if found.Index, err = st.declaredIndex(ask.GetKind(), matching.Index); err != nil || !found.GetIndex().GetReady() {
		return found, err
	}
	if err := st.collect(ask, matching, found); !errors.Is(err, rows.ErrStop) {
		found.Next = nil
		return found, err
	}
	return found, nil
}

// collect adds the actors of a range to an answer. It returns rows.ErrStop if there are more.
func (st *committedState) collect(ask *messages.FindActors, matching *index.Range, found *messages.FoundActors) error {
	kind, left, limit := ask.GetKind(), st.r.budget(), listMax
	if n := int(ask.GetLimit()); n > 0 {
		limit = min(n, listMax)
	}
	head, size := len(rows.IndexEntryKey(kind, nil)), 0
	var entries [][]byte
	// States are read after the scan: a store need not allow reads during one.
	scanned := st.scanIndex(rows.IndexEntryKey(kind, matching.From), rows.IndexEntryKey(kind, matching.To), func(key, _ []byte) error {
		if left.spent() || len(entries) == limit || size > st.r.host.cfg.Limits.AnswerBytes {
			return rows.ErrStop
		}
		left.spend(len(key))
		if ask.GetCount() {
			found.Next = append(found.Next[:0], key[head:]...)
			found.Count++
		} else {
			entries, size = append(entries, bytes.Clone(key[head:])), size+2*len(key)
		}
		return nil
	})
	left = st.r.budget()
	for _, entry := range entries {
		if left.spent() {
			return rows.ErrStop
		}
		key := index.Key(entry)
		row, err := st.actor(actors.ActorID{Kind: kind, Key: key})
		if err != nil {
			return err
		}
		left.spend(len(row.GetState()))
		found.Next = entry
		found.Actors = append(found.Actors, &messages.FoundActor{Position: entry, Actor: &messages.ListedActor{
			Key: key, Version: row.GetVersion(), StateBytes: uint64(len(row.GetState())), BehaviorVersion: row.GetBehaviorVersion(),
			Values: matching.Index.Values(row.GetState()),
		}})
	}
	return scanned
}

// declaredIndex returns the status of an index that this program declares.
func (st *committedState) declaredIndex(kind string, x *index.Index) (*messages.IndexStatus, error) {
	stored, err := st.indexRow(kind, x.ID)
	if err != nil {
		return nil, err
	}
	if stored != nil {
		status := indexStatus(x.ID, stored)
		status.Name, status.Declared = x.Name, true
		return status, nil
	}
	// A kind without actors has no IndexRows, and nothing to build.
	first, err := st.listActors(&messages.ListActors{Kind: kind, Limit: 1})
	empty := len(first.GetActors()) == 0 && !first.GetMore()
	return &messages.IndexStatus{Id: x.ID, Name: x.Name, Declared: true, Ready: empty, AwaitsUpgrade: !empty && !st.r.writesLevel2()}, err
}

// indexRow returns the committed row of an index; nil: there is none.
func (st *committedState) indexRow(kind string, id uint64) (*messages.IndexRow, error) {
	live := &liveIndex{}
	if m := st.r.master; m != nil {
		if i := slices.IndexFunc(m.indexes.all, func(x *liveIndex) bool { return x.id == id && x.row.GetKind() == kind }); i >= 0 {
			live = m.indexes.all[i]
		}
	}
	if live.complete != nil {
		return live.complete, nil
	}
	stored, err := st.indexRows(rows.IndexKey(kind, id))
	if err != nil || len(stored) == 0 {
		return nil, err
	}
	if stored[0].GetReady() {
		live.complete = stored[0]
	}
	return stored[0], nil
}

func indexStatus(id uint64, row *messages.IndexRow) *messages.IndexStatus {
	return &messages.IndexStatus{Id: id, Name: row.GetName(), Ready: row.GetReady(), Built: row.GetBuilt(), Total: max(row.GetTotal(), row.GetBuilt())}
}

// listIndexes returns the status of the declared and the stored indexes of a kind.
func (st *committedState) listIndexes(kind string) (*messages.IndexList, error) {
	list := &messages.IndexList{}
	if b := st.r.host.cfg.Behaviors[kind]; b != nil {
		for _, x := range b.Indexes() {
			status, err := st.declaredIndex(kind, x)
			if err != nil {
				return nil, err
			}
			list.Indexes = append(list.Indexes, status)
		}
	}
	stored, err := st.indexRows(rows.IndexPrefix(kind))
	for _, row := range stored {
		id := index.ID(row.GetFields())
		if !slices.ContainsFunc(list.GetIndexes(), func(s *messages.IndexStatus) bool { return s.GetId() == id }) {
			list.Indexes = append(list.Indexes, indexStatus(id, row))
		}
	}
	return list, err
}
