package query

import (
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

// IndexCache keeps the committed row of an index once a lookup has found it ready. That row changes only if
// the master drops the index, and then the cache is dropped too.
type IndexCache struct{ ready *messages.IndexRow }

// findActors lists or counts the actors that match a filter. If the index is not ready, the
// answer has only its status.
func (l lookup) findActors(pt *apply.Partition, page *messages.ReadPage) (*messages.FoundActors, error) {
	ask := page.GetFind()
	b, err := behaviorOf(l.env, pt, ask.GetKind())
	if err != nil {
		return nil, err
	}
	matching, err := b.Select(ask, page.GetDescending())
	if err != nil {
		return nil, err
	}
	left := &lookupBudget{entries: l.env.Budget(), states: l.env.Budget(), bytes: l.env.Cfg.Limits.AnswerBytes}
	found, err := l.findIn(pt, page, matching, left)
	if err != nil || !found.GetIndex().GetReady() {
		return found, err
	}
	others := l.state.Partitions()[pt.Offset+1:]
	for _, other := range others[:min(uint64(len(others)), uint64(ask.GetOthers()))] {
		if left.entries.Spent() || left.states.Spent() || left.bytes < 0 {
			break
		}
		more, err := l.findIn(other, page, matching, left)
		if err != nil || !more.GetIndex().GetReady() {
			return found, err
		}
		more.Index = nil
		found.Others = append(found.Others, more)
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
	pt *apply.Partition, page *messages.ReadPage, matching *index.Selection, left *lookupBudget,
) (found *messages.FoundActors, err error) {
	ask := page.GetFind()
	found = &messages.FoundActors{}
	found.Index, err = l.declaredIndex(pt, ask.GetKind(), matching.Index)
	if err != nil || !found.GetIndex().GetReady() {
		return found, err
	}
	scan := newEntryScan(pt, ask.GetKind(), matching, page.GetDescending(), left.entries)
	if ask.GetCount() {
		found.Count, found.Next, err = scan.count()
		return found, err
	}
	// States are read after the scan: a store need not allow reads during one.
	hits, next, err := scan.first(pageSize(ask.GetLimit()))
	if err != nil {
		return nil, err
	}
	states := newPageStates(page, l.env.Cfg.Behaviors[ask.GetKind()])
	for i, h := range hits {
		if i > 0 && (left.states.Spent() || left.bytes < 0) {
			next = hits[i-1].position
			break
		}
		row, err := pt.Actor(actors.ActorID{Kind: ask.GetKind(), Key: h.key})
		if err != nil && (page.GetStates() || !pt.Unrepaired(err)) {
			return nil, err
		}
		a := &messages.ListedActor{
			Key: h.key, Version: row.GetVersion(), StateBytes: uint64(len(row.GetState())), BehaviorVersion: row.GetBehaviorVersion(),
		}
		if err == nil {
			a.Values = matching.Index.Values(row.GetState())
		}
		if states.fits(a) {
			states.add(a, row)
		}
		left.states.Spend(len(row.GetState()))
		left.bytes -= 2*h.size + len(a.GetState())
		found.Actors = append(found.Actors, &messages.FoundActor{Position: h.position, Actor: a})
	}
	found.Next = next
	return found, nil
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
		Id: x.ID, Name: x.Name, Declared: true, Ready: empty, AwaitsUpgrade: !empty && !l.env.WritesIndex(x),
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
