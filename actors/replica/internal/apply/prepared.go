package apply

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// preparedRow is a pending write of a prepared turn's row.
type preparedRow struct {
	// row is nil if the turn is decided.
	row *messages.PreparedTurn
	// created is set if the store has no prepared turn of the actor.
	created bool
}

func preparedKey(space uint64, id actors.ActorID) []byte {
	return rows.Key(space, protocol.PreparedKey(id.Kind, id.Key))
}

// changePrepared adds a turn that prepares or decides. Most turns are decided before their rows are written, and
// leave nothing to delete.
func (c *changes) changePrepared(id actors.ActorID, t *messages.Turn) {
	was, changed := c.prepared[id]
	switch p := t.GetPrepared(); {
	case p != nil:
		// An earlier change is the pending deletion of a stored row, which the next decision must still make.
		c.prepared[id] = preparedRow{row: p, created: !changed}
		c.group.next.LastAtomic = max(c.group.next.GetLastAtomic(), reservedBy(p))
		c.group.kinds[id.Kind] = max(c.group.kinds[id.Kind], p.GetTurn().GetBehaviorVersion())
	case was.created:
		delete(c.prepared, id)
	default:
		c.prepared[id] = preparedRow{}
	}
}

// reservedBy returns the highest request number that a prepared turn has reserved in its group, or 0. p may be nil.
func reservedBy(p *messages.PreparedTurn) uint64 {
	if p == nil || !protocol.StartsTransaction(p) {
		return 0
	}
	return p.GetRequest().GetSequence() + protocol.AtomicNumbers - 1
}

// finishPrepared turns the changed prepared turns into operations.
func (c *changes) finishPrepared() {
	for id, p := range c.prepared {
		if key := preparedKey(c.space, id); p.row == nil {
			c.ops.remove(key)
		} else {
			c.ops.add(rows.PutMessage(key, p.row))
		}
	}
}

// MayBeLocked reports whether the committed state has a prepared turn of an actor, or can't be read.
func (pt *Partition) MayBeLocked(id actors.ActorID) bool {
	var newest *messages.Turn
	pt.unwritten.eachTurn(id, func(t *messages.Turn, _ uint64) {
		if t.Prepared != nil || t.Decides {
			newest = t
		}
	})
	if newest != nil {
		return newest.Prepared != nil
	}
	_, found, err := pt.env.Cfg.Store.Get(preparedKey(pt.Space, id))
	return found || err != nil
}

// Prepared is a committed prepared turn.
type Prepared struct {
	*messages.PreparedTurn
	Partition *Partition
}

// PreparedTurns returns the group's undecided turns in the order of their actors, and the highest request number
// that its transactions have reserved.
func (s *State) PreparedTurns() (list []Prepared, reserved uint64, err error) {
	open := map[actors.ActorID]Prepared{}
	for _, pt := range s.Partitions() {
		from := rows.Key(pt.Space, []byte{protocol.PreparedRow})
		err := s.env.Cfg.Store.Scan(from, rows.PrefixEnd(from), func(key, value []byte) error {
			p := &messages.PreparedTurn{}
			if err := proto.Unmarshal(value, p); err != nil {
				return rows.Corrupt("prepared turn", key, err)
			}
			open[actors.ActorID{Kind: p.GetTurn().GetKind(), Key: p.GetTurn().GetKey()}] = Prepared{p, pt}
			return nil
		})
		if err != nil {
			return nil, 0, err
		}
	}
	reserved = s.Base.GetLastAtomic()
	s.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			reserved = max(reserved, reservedBy(t.GetPrepared()))
			if id := (actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}); t.GetDecides() {
				delete(open, id)
			} else if t.Prepared != nil && s.Serves(t.GetOffset()) {
				open[id] = Prepared{t.GetPrepared(), s.partitions[t.GetOffset()]}
			}
		}
	})
	for _, id := range slices.SortedFunc(maps.Keys(open), rows.CompareActors) {
		list = append(list, open[id])
	}
	return list, reserved, nil
}
