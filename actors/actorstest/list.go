package actorstest

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
)

// ListActors returns one page of the actors of a kind.
func (w *World) ListActors(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) {
	if err := w.knows(q.Kind); err != nil {
		return nil, err
	}
	ask, err := q.Question()
	if err != nil {
		return nil, err
	}
	b := w.behaviors[q.Kind]
	limit := int(max(ask.GetList().GetLimit(), ask.GetFind().GetLimit()))
	var matching *index.Selection
	if q.Where != "" {
		matching, err = b.Select(ask.GetFind(), q.Descending)
		if err != nil {
			return nil, err
		}
	}
	found := map[string]*actorRecord{}
	for id, s := range w.subjects {
		if id.Kind == q.Kind && s.version > 0 {
			if position := s.listPosition(q, matching); position != "" {
				found[position] = s
			}
		}
	}
	if q.CountOnly {
		return &actors.ListPage{Total: uint64(len(found))}, nil
	}
	page := &actors.ListPage{}
	positions := slices.Sorted(maps.Keys(found))
	stateBytes := 0
	if q.Descending {
		slices.Reverse(positions)
	}
	for i, position := range positions {
		s := found[position]
		stateBytes += len(s.stored.State)
		if i == limit || (q.States && i > 0 && stateBytes > actors.PageBytesMax) {
			page.Next = positions[i-1]
			if matching != nil {
				page.Next = index.Cursor([]byte(page.Next))
			}
			break
		}
		a := &messages.ListedActor{
			Key: s.id.Key, Version: s.version, StateBytes: uint64(len(s.stored.State)), BehaviorVersion: s.stored.Version,
		}
		if matching != nil {
			a.Values = matching.Index.Values(s.stored.State)
		}
		if q.States {
			a.State = bytes.Clone(s.stored.State)
			a.Outdated = max(s.stored.Version, 1) < b.Version()
		}
		page.Actors = append(page.Actors, a)
	}
	return page, nil
}

// listPosition returns the actor's position in a list; empty if the list omits the actor. matching is nil
// for a query without a filter.
func (a *actorRecord) listPosition(q actors.ListQuery, matching *index.Selection) string {
	key := a.id.Key
	if matching == nil {
		if runlist.IsWorkflow(a.behavior) && protocol.HidesMapWorker(q.Prefix, key) {
			return ""
		}
		if !strings.HasPrefix(key, q.Prefix) || (q.After != "" && (key == q.After || (key < q.After) != q.Descending)) {
			return ""
		}
		return key
	}
	for entry := range index.Entries(matching.Index.ID, matching.Index.Fields, key, a.stored.State) {
		for _, b := range matching.Branches {
			if slices.ContainsFunc(b.Ranges, func(r index.Range) bool { return r.Contains(entry) }) {
				return string(b.Position(entry))
			}
		}
	}
	return ""
}
