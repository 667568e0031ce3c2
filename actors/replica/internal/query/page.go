package query

import (
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// scannedShare is the number of actors in each partition from which a scan describes them faster than single reads do.
const scannedShare = 3

// listPage lists or counts actors by key. It leaves out the workers of maps, unless the prefix asks for them.
func (r *Reader) listPage(pt *apply.Partition, s *search) (*messages.ActorList, error) {
	ask := s.page.GetList()
	s.kind = ask.GetKind()
	s.counts = ask.GetCount()
	s.behavior = r.env.Cfg.Behaviors[s.kind]
	if s.behavior != nil && ask.GetAfter() != "" {
		if err := index.CheckNotCursor(s.behavior.Indexes(), ask.GetAfter()); err != nil {
			return nil, &actors.Error{Code: actors.CodeInvalid, Message: err.Error()}
		}
	}
	s.branches = []index.Branch{{Ranges: []index.Range{keyRange(ask, s.descending)}}}
	s.setLimit(ask.GetLimit(), ask.GetMerge())
	all, covered, err := r.listKeys(following(r.state, pt, ask.GetMerge().GetOthers()), s)
	if err != nil {
		return nil, err
	}
	list := &messages.ActorList{Count: all.count, Bounded: true}
	switch {
	case s.answersPositions(&all):
		list.Positions = s.positions(&all)
	case s.page.GetStates() && len(all.hits) > 0 && s.behavior == nil:
		err = noBehavior(pt, s.kind)
	default:
		list.Actors, err = s.actors(&all, covered)
	}
	if err != nil {
		return nil, err
	}
	list.More, list.NextAfter = len(all.next) > 0, string(all.next)
	if ask.GetMerge() != nil {
		list.Merged = coverage(r.state, covered)
	}
	return list, nil
}

// listKeys returns one portion for the first covered partitions of a span.
func (r *Reader) listKeys(span []*apply.Partition, s *search) (all portion, covered int, err error) {
	mode := listsActors
	switch {
	case s.counts:
		mode = listsCount
	case s.page.GetPositionsOnly():
		mode = listsKeys
	}
	showsWorkers := strings.HasPrefix(s.page.GetList().GetPrefix(), protocol.MapWorkerPrefix) && hasWorkers(s.behavior)
	scanIsFaster := mode == listsActors && !s.page.GetStates() && s.limit >= scannedShare*len(span)
	if s.behavior != nil && !showsWorkers && !scanIsFaster {
		if cached := r.lists.open(span, s.behavior, nil); cached != nil {
			if all, ok := r.lists.read(cached, s); ok {
				return all, len(span), nil
			}
		}
	}
	m := merge{env: r.env, budget: &s.left.entries, descending: s.descending, limit: s.limit}
	m.read = func(pt *apply.Partition, limit int) (*portion, error) {
		l := listing{
			pt: pt, kind: s.kind, keys: s.branches[0].Ranges[0], descending: s.descending,
			hidesWorkers: hasWorkers(s.behavior) && !showsWorkers, mode: mode, limit: limit, budget: m.budget,
		}
		return l.read()
	}
	return m.run(span)
}
