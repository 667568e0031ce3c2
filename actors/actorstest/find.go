package actorstest

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
)

// find returns one page of the actors that match a filter.
func (w *World) find(q actors.ListQuery) (*actors.ListPage, error) {
	ask, err := q.Lookup()
	if err != nil {
		return nil, err
	}
	matching, err := w.behaviors[q.Kind].Plan(ask)
	if err != nil {
		return nil, err
	}
	x, found := matching.Index, map[string]*actorRecord{}
	for id, s := range w.subjects {
		if id.Kind != q.Kind || s.version == 0 {
			continue
		}
		if entry := index.Entry(x.ID, x.Fields, id.Key, s.stored.State); matching.Contains(entry) {
			found[string(entry)] = s
		}
	}
	page, entries := &actors.ListPage{}, slices.Sorted(maps.Keys(found))
	if limit := int(ask.GetLimit()); len(entries) > limit {
		entries, page.Next = entries[:limit], index.Cursor([]byte(entries[limit-1]))
	}
	for _, entry := range entries {
		a := found[entry].listed()
		a.Values = x.Values(found[entry].stored.State)
		page.Actors = append(page.Actors, a)
	}
	return page, nil
}
