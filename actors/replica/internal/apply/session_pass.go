package apply

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// sessionPass walks the stored sessions for a write of rows. It deletes those that a sweep expires, and rewrites
// those with answers that an erasure erases.
//
// These may be millions, so the first ones can be written ahead, in writes that leave the applied row as it is. Writing
// the last ones later would lose them in a crash or a snapshot. Writing ahead is safe: the entries are committed, and
// none of them uses these sessions. So whoever continues from the rows reaches the same result.
//
// Reading millions would block the loop even if none of them changes. So the pass also stops after a page, and continues
// when its write is done, which may be empty.
type sessionPass struct {
	// offset is that of the partition to continue, and from its next key, or nil.
	offset int
	from   []byte
}

// opOverhead is the memory of an operation on its way into the store, besides its key and value.
const opOverhead = 192

// sizeOf estimates the memory of operations.
func sizeOf(ops ...rows.Op) (size int) {
	for i := range ops {
		size += opOverhead + len(ops[i].Key) + len(ops[i].Value)
	}
	return size
}

// sweeps reports whether the changes reach the time of a sweep.
func (g *groupChanges) sweeps() bool {
	return g.sessionTime()/sessionSweep != (g.base.GetTime()-g.base.GetLeaps())/sessionSweep
}

// finishSessions completes the pass within the changes' own write.
func (g *groupChanges) finishSessions(sweep bool) {
	g.passSessions(sweep, math.MaxInt, shared.UnlimitedBudget())
}

// sessionsAtOnceMin keeps the smallest budgets from needing a write for every few sessions.
const sessionsAtOnceMin = 64

// passSessions continues the pass, until it has limit bytes of operations, or has spent the budget on reading. If sessions
// are left then, it returns the operations, which must be written ahead even if there are none. Otherwise they join the
// changes, and it returns nil. No entry may be added once the pass has begun.
func (g *groupChanges) passSessions(sweep bool, limit int, budget *shared.Budget) []rows.Op {
	p, ahead := &g.sessionPass, []rows.Op{}
	size, read := 0, 0
	for ; p.offset < len(g.parts); p.offset, p.from = p.offset+1, nil {
		c := g.parts[p.offset]
		erases := c != nil && !c.erased.Empty()
		discarded := c != nil && c.discarded // rewriting a session would bring its row back
		if discarded || (!sweep && !erases) {
			continue
		}
		c = g.of(uint32(p.offset))
		c.settleArrivals()
		from, to := rows.SessionSpan(c.space)
		if p.from != nil {
			from = p.from
		}
		row := &messages.SessionRow{}
		err := c.scanReadable(from, to, func(key, value []byte) error {
			if err := proto.Unmarshal(value, row); err != nil {
				return rows.Corrupt("session", key, err)
			}
			ops := c.passSession(key, row, sweep)
			pageEnds := budget.Spent() && read >= sessionsAtOnceMin
			if pageEnds || (len(ops) > 0 && size >= limit) {
				p.from = bytes.Clone(key)
				return rows.ErrStop
			}
			ahead = append(ahead, ops...)
			size += sizeOf(ops...)
			budget.Spend(len(value))
			read++
			return nil
		})
		if errors.Is(err, rows.ErrStop) {
			return ahead
		} else if err != nil {
			panic(fmt.Errorf("partition %d: look for old and erased sessions: %w", g.partitions[p.offset].Number, err))
		}
	}
	for _, op := range ahead {
		g.of(g.env.Group.Offset(rows.PartitionOf(op.Key))).ops.add(op)
	}
	return nil
}

// passSession returns the operation on a stored session, with the deletions of its replies. It returns none if the session stays as
// it is, or if the entries use it.
func (c *changes) passSession(key []byte, row *messages.SessionRow, sweep bool) []rows.Op {
	client := string(rows.RelativeKey(key)[1:])
	if c.sessions[client] != nil || c.soleAnswers[client] != nil {
		// A sole answer replaces this row unread. Its master may have swept or erased the row's replies already.
		if slices.ContainsFunc(row.GetAnswers(), (*messages.Answer).GetReplyApart) {
			c.noteReplies(sessionOf(client, row))
		}
		return nil
	}
	if sweep && !IsClusterSession(client) && row.GetTouched() < sessionEnd(&c.env.Cfg.Limits, c.group.sessionTime()) {
		return append([]rows.Op{{Kind: rows.Delete, Key: bytes.Clone(key)}}, c.removedReplies(client, row, nil)...)
	}
	isErased := func(a *messages.Answer) bool { return c.erased.upTo(a.GetActor(), a.GetOrigin(), a.GetRejection()) > 0 }
	if slices.ContainsFunc(row.GetAnswers(), isErased) {
		if s := sessionOf(client, row); s.Erase(&c.erased) {
			return append([]rows.Op{rows.PutMessage(bytes.Clone(key), s.row())}, c.removedReplies(client, row, s)...)
		}
	}
	return nil
}
