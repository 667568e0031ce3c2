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
	found, matching, err := w.selectActors(q, ask.GetFind())
	if err != nil {
		return nil, err
	}
	if q.CountOnly {
		return &actors.ListPage{Total: uint64(len(found))}, nil
	}
	page := &actors.ListPage{}
	if q.WithTotal {
		page.Total, err = w.countAllPages(q, matching)
		if err != nil {
			return nil, err
		}
	}
	positions := slices.Sorted(maps.Keys(found))
	stateBytes := 0
	if q.Descending {
		slices.Reverse(positions)
	}
	positions = positions[min(q.Offset, len(positions)):]
	for i, position := range positions {
		s := found[position]
		stateBytes += len(s.stored.State)
		if i == limit || (q.States && i > 0 && stateBytes > actors.PageBytesMax) {
			page.Next = positions[i-1]
			if matching != nil {
				page.Next = cursorBetween(matching.Index, positions[i-1], position)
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

// cursorBetween returns the cursor between two long positions.
func cursorBetween(x *index.Index, last, next string) string {
	if len(last) <= index.TextBytesMax {
		return index.Cursor([]byte(last))
	}
	return index.BoundedCursor(index.Prefix(x.ID), index.BoundBetween([]byte(last), []byte(next)))
}

// selectActors returns the actors of a list from its cursor on, by position. find and matching are nil unless the list uses an index.
func (w *World) selectActors(
	q actors.ListQuery, find *messages.FindActors,
) (found map[string]*actorRecord, matching *index.Selection, err error) {
	if q.UsesIndex() {
		matching, err = w.behaviors[q.Kind].Select(find, q.Descending)
		if err != nil {
			return nil, nil, err
		}
	} else if err := index.CheckNotCursor(w.behaviors[q.Kind].Indexes(), q.After); err != nil {
		return nil, nil, &actors.Error{Code: actors.CodeInvalid, Message: err.Error()}
	}
	found = map[string]*actorRecord{}
	for id, s := range w.subjects {
		if id.Kind == q.Kind && s.version > 0 {
			if position := s.listPosition(q, matching); position != "" {
				found[position] = s
			}
		}
	}
	return found, matching, nil
}

// countAllPages counts the actors of a list from its start, in the index that has answered the page.
func (w *World) countAllPages(q actors.ListQuery, matching *index.Selection) (uint64, error) {
	q.After = ""
	var find *messages.FindActors
	if matching != nil {
		find = &messages.FindActors{Kind: q.Kind, Where: q.Where, OrderBy: q.OrderBy, After: index.Prefix(matching.Index.ID)}
	}
	all, _, err := w.selectActors(q, find)
	return uint64(len(all)), err
}

// listPosition returns the actor's key or long position in a list; empty if the list omits the actor. matching is nil
// for a query that uses no index.
func (a *actorRecord) listPosition(q actors.ListQuery, matching *index.Selection) string {
	key := a.id.Key
	if matching == nil {
		if runlist.IsWorkflow(a.behavior) && protocol.HidesMapWorker(q.Prefix, key) {
			return ""
		}
		if !strings.HasPrefix(key, q.Prefix) || (q.After != "" && (key == q.After || (key < q.After) != q.Descending)) {
			return ""
		}
		if key < q.First || (q.Last != "" && key > q.Last) {
			return ""
		}
		return key
	}
	for entry := range index.Entries(matching.Index.ID, matching.Index.Fields, key, a.stored.State) {
		for _, b := range matching.Branches {
			if slices.ContainsFunc(b.Ranges, func(r index.Range) bool { return r.Contains(entry) }) {
				long, _ := matching.Index.LongPosition(b.Position(entry), a.stored.State)
				if _, bound, _ := index.ParseBoundedCursor(q.After); bound.Precedes(long, q.Descending) {
					return string(long)
				}
			}
		}
	}
	return ""
}
