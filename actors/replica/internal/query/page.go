package query

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// pageStates adds states to the actors of one answer.
type pageStates struct {
	// behavior is nil if no states were requested.
	behavior *actors.Behavior
	// room is the bytes that are left.
	room uint64
}

// newPageStates pools the room of the partitions that an answer covers.
func newPageStates(page *messages.ReadPage, b *actors.Behavior, covered int) pageStates {
	if !page.GetStates() {
		return pageStates{}
	}
	each := uint64(min(page.GetStateBytes(), actors.TurnBytesMax))
	return pageStates{b, max(each, min(each*uint64(covered), actors.PageBytesMax))}
}

// fits reports whether an actor gets its state.
func (s *pageStates) fits(a *messages.ListedActor) bool {
	return s.behavior != nil && a.GetStateBytes() <= s.room
}

// add gives an actor the state of its row. No Upgrade function runs: the state must be the one
// that the index has seen, and user code could block the loop.
func (s *pageStates) add(a *messages.ListedActor, row *messages.ActorRow) {
	s.room -= a.GetStateBytes()
	a.State = row.GetState()
	a.Outdated = max(row.GetBehaviorVersion(), 1) < s.behavior.Version()
}

// scan answers a list or a lookup, and counts its cost towards the loop's pass.
func (r *Reader) scan(pt *apply.Partition, q *messages.Question) (proto.Message, error) {
	page := q.GetPage()
	switch {
	case q.GetList() != nil:
		page = &messages.ReadPage{Selection: &messages.ReadPage_List{List: q.GetList()}}
	case q.GetFind() != nil:
		page = &messages.ReadPage{Selection: &messages.ReadPage_Find{Find: q.GetFind()}}
	}
	left := &scanBudget{entries: r.env.Budget(), states: r.env.Budget(), bytes: r.env.Cfg.Limits.AnswerBytes}
	defer func() { r.env.Scanned(left.cost(r.env.Cfg.Limits.ScanRows)) }()
	if page.GetFind() != nil {
		return r.findActors(pt, page, left)
	}
	return r.listPage(pt, page, left)
}

// scanBudget limits what one question reads, and the size of its answer.
type scanBudget struct {
	entries, states *shared.Budget
	bytes           int
}

// cost returns the work so far, in rows. The question itself and each state count as a seek.
func (b *scanBudget) cost(scanRows int) int {
	if b.entries.Spent() || b.states.Spent() {
		return scanRows // the rows may have been few but large
	}
	return scanRows - b.entries.Rows + seekRows*(1+scanRows-b.states.Rows)
}

// listPage lists actors by key, with the options of a page. It leaves out the workers of maps.
func (r *Reader) listPage(pt *apply.Partition, page *messages.ReadPage, left *scanBudget) (*messages.ActorList, error) {
	ask := page.GetList()
	b := r.env.Cfg.Behaviors[ask.GetKind()]
	m := merge{env: r.env, budget: left.entries, descending: page.GetDescending(), limit: pageSize(ask.GetLimit())}
	if ask.GetMerge() != nil {
		m.limit = pageSize(ask.GetMerge().GetLimit())
	}
	hidesWorkers := b != nil && b.Hints().Workflow != nil
	m.read = func(pt *apply.Partition, limit int) (*portion, error) {
		l := listing{pt: pt, ask: ask, descending: m.descending, hidesWorkers: hidesWorkers, limit: limit, budget: m.budget}
		return l.portion()
	}
	span := following(r.state, pt, ask.GetMerge().GetOthers())
	all, covered, err := m.run(span, span)
	if err != nil {
		return nil, err
	}
	list := &messages.ActorList{Count: all.count, More: len(all.next) > 0, NextAfter: string(all.next)}
	if ask.GetMerge() != nil {
		list.Merged = coverage(r.state, covered)
	}
	if page.GetStates() && len(all.hits) > 0 && b == nil {
		return nil, noBehavior(pt, ask.GetKind())
	}
	states := newPageStates(page, b, covered)
	for _, h := range all.hits {
		list.Actors = append(list.Actors, h.listed)
		if !states.fits(h.listed) {
			continue
		}
		row, err := h.pt.Actor(actors.ActorID{Kind: ask.GetKind(), Key: h.key})
		if err != nil {
			return nil, err
		}
		left.states.Spend(len(row.GetState()))
		states.add(h.listed, row)
	}
	return list, nil
}

// noBehavior is the error for a kind that this program lacks.
func noBehavior(pt *apply.Partition, kind string) error {
	return &actors.Error{Code: actors.CodeNotFound, Message: fmt.Sprintf(
		"no behavior of kind %q on the node that serves partition %d; run the same program on every node", kind, pt.Number)}
}
