package query

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// IndexCache keeps the committed row of an index once a lookup has found it ready. That row changes only if
// the master drops the index, and then the cache is dropped too.
type IndexCache struct{ ready *messages.IndexRow }

// declaredIndex returns the status of an index that this program declares. hasRow is false if no IndexRow states it.
func (r *Reader) declaredIndex(pt *apply.Partition, kind string, x *index.Index) (status *messages.IndexStatus, hasRow bool, err error) {
	stored, err := r.indexRow(pt, kind, x.ID)
	if err != nil {
		return nil, false, err
	}
	if stored != nil {
		status = indexStatus(x.ID, stored)
		status.Name, status.Declared = x.Name, true
		return status, true, nil
	}
	// A kind without actors has no IndexRows, and nothing to build.
	first, err := ListActors(pt, &messages.ListActors{Kind: kind, Limit: 1}, r.env.Budget())
	empty := len(first.GetActors()) == 0 && !first.GetMore()
	return &messages.IndexStatus{
		Id: x.ID, Name: x.Name, Declared: true, Ready: empty, AwaitsUpgrade: !empty && !r.env.WritesIndex(x),
	}, false, err
}

// indexRow returns the committed row of an index; nil: there is none.
func (r *Reader) indexRow(pt *apply.Partition, kind string, id uint64) (*messages.IndexRow, error) {
	var cache *IndexCache
	if r.master != nil {
		cache = r.master.IndexCache(pt, kind, id)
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
func (r *Reader) listIndexes(pt *apply.Partition, kind string) (*messages.IndexList, error) {
	list := &messages.IndexList{}
	if b := r.env.Cfg.Behaviors[kind]; b != nil {
		for _, x := range b.Indexes() {
			status, _, err := r.declaredIndex(pt, kind, x)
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
