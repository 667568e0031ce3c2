package query

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// search is one question that lists or counts actors, by their keys or by an index.
type search struct {
	page *messages.ReadPage
	kind string
	// behavior is nil if the program lacks the kind. index is nil for a list by keys.
	behavior *actors.Behavior
	index    *index.Index
	// branches select the keys or the index entries.
	branches           []index.Branch
	descending, counts bool
	limit              int
	left               *scanBudget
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
	each := *r.env.Budget()
	s := &search{
		page: page, descending: page.GetDescending(),
		left: &scanBudget{entries: each, states: each, loads: each, bytes: r.env.Cfg.Limits.AnswerBytes},
	}
	defer func() { r.env.Scanned(s.left.cost(each.Rows)) }()
	if page.GetFind() != nil {
		return r.findActors(pt, s)
	}
	return r.listPage(pt, s)
}

// setLimit takes the limit of a question, or that of its merge.
func (s *search) setLimit(limit uint32, merge *messages.MergePartitions) {
	if merge != nil {
		limit = merge.GetLimit()
	}
	s.limit = pageSize(limit)
	if s.page.GetPositionsOnly() {
		s.limit = max(s.limit, int(min(limit, protocol.PositionsMax)))
	}
}

// scanBudget limits what one question reads, and the size of its answer. loads is for the ranges that it adds to the cache.
type scanBudget struct {
	entries, states, loads shared.Budget
	bytes                  int
}

// cost returns the work so far, in rows. The question itself and each state count as a seek.
func (b *scanBudget) cost(scanRows int) int {
	if b.entries.Spent() || b.states.Spent() || b.loads.Spent() {
		return scanRows // the rows may have been few but large
	}
	return scanRows - b.entries.Rows + scanRows - b.loads.Rows + seekRows*(1+scanRows-b.states.Rows)
}

// answersPositions reports whether a portion's answer has positions instead of actors. A caller that also wants states gets those
// of a complete portion at once, because it will need them all.
func (s *search) answersPositions(all *portion) bool {
	return s.page.GetPositionsOnly() && (!s.page.GetStates() || len(all.next) > 0)
}

// positions returns the positions of a portion's hits. It ends the portion where the answer is full.
func (s *search) positions(all *portion) [][]byte {
	positions := make([][]byte, 0, len(all.hits))
	for i, h := range all.hits {
		if i > 0 && s.left.bytes < 0 {
			all.next = positions[i-1]
			break
		}
		s.left.bytes -= len(h.position)
		positions = append(positions, h.position)
	}
	return positions
}

// actors reads the actors of a portion's hits. It ends the portion where the budget does. The reads follow the scans, because a
// store need not allow them during one.
func (s *search) actors(all *portion, covered int) ([]*messages.ListedActor, error) {
	list := make([]*messages.ListedActor, 0, len(all.hits))
	room := s.stateRoom(covered)
	for i := range all.hits {
		h := &all.hits[i]
		if i > 0 && (s.left.states.Spent() || s.left.bytes < 0) {
			all.next = all.hits[i-1].position
			break
		}
		a, err := s.actor(h, room)
		if err != nil {
			return nil, err
		}
		room -= uint64(len(a.GetState()))
		s.left.bytes -= 2*h.size + len(h.longPosition) + len(a.GetState())
		list = append(list, a)
	}
	return list, nil
}

// stateRoom returns the bytes for the states of one answer. It pools the room of the partitions that the answer covers.
func (s *search) stateRoom(covered int) uint64 {
	each := uint64(min(s.page.GetStateBytes(), actors.TurnBytesMax))
	return max(each, min(each*uint64(covered), actors.PageBytesMax))
}

// actor describes a hit, with its state if that is wanted and fits into room. No Upgrade function runs: the state must be the one
// that the index has seen, and user code could block the loop.
func (s *search) actor(h *hit, room uint64) (*messages.ListedActor, error) {
	if h.listed != nil && (!s.page.GetStates() || h.listed.GetStateBytes() > room) {
		return h.listed, nil
	}
	id := actors.ActorID{Kind: s.kind, Key: index.Key(h.position)}
	row, err := h.pt.Actor(id)
	s.left.states.Spend(len(row.GetState()))
	if err != nil {
		if s.page.GetStates() || !h.pt.Unrepaired(err) {
			return nil, err
		}
		return &messages.ListedActor{Key: id.Key}, nil // operators must see which actor is lost, and the others
	}
	a := &messages.ListedActor{
		Key: id.Key, Version: row.GetVersion(), StateBytes: uint64(len(row.GetState())), BehaviorVersion: row.GetBehaviorVersion(),
	}
	if s.index != nil {
		a.Values = s.index.Values(row.GetState())
		h.longPosition, h.tieBytes = s.index.LongPosition(h.position, row.GetState())
		if h.tieBytes == 0 || !s.page.GetFind().GetLongPositions() {
			h.longPosition = nil
		}
	}
	if s.page.GetStates() && a.GetStateBytes() <= room {
		a.State = row.GetState()
		a.Outdated = max(row.GetBehaviorVersion(), 1) < s.behavior.Version()
	}
	return a, nil
}

// noBehavior is the error for a kind that this program lacks.
func noBehavior(pt *apply.Partition, kind string) error {
	return &actors.Error{Code: actors.CodeNotFound, Message: fmt.Sprintf(
		"no behavior of kind %q on the node that serves partition %d; run the same program on every node", kind, pt.Number)}
}
