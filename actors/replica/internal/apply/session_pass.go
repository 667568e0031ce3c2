package apply

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// sessionPass walks the stored sessions for a write of rows. It deletes those that a sweep expires, and rewrites
// those with answers that an erasure erases.
//
// These may be millions, so the first ones can be written ahead, in writes that leave the applied row as it is. Writing
// the last ones later would lose them in a crash or a snapshot. Writing ahead is safe: the entries are committed, and
// none of them uses these sessions. So whoever continues from the rows reaches the same result.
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
func (g *groupChanges) finishSessions(sweep bool) { g.passSessions(sweep, math.MaxInt) }

// passSessions continues the pass. If more than limit bytes of operations are left, it returns about that many, which
// must be written ahead. Otherwise they join the changes. No entry may be added once the pass has begun.
func (g *groupChanges) passSessions(sweep bool, limit int) (ahead []rows.Op) {
	p, size := &g.sessionPass, 0
	for ; p.offset < len(g.parts); p.offset, p.from = p.offset+1, nil {
		c := g.parts[p.offset]
		erases := c != nil && !c.erased.Empty()
		discarded := c != nil && c.discarded // rewriting a session would bring its row back
		if discarded || (!sweep && !erases) {
			continue
		}
		err := g.of(uint32(p.offset)).scanSessions(p.from, sweep, func(op rows.Op, replies []rows.Op) error {
			if size >= limit {
				p.from = op.Key
				return rows.ErrStop
			}
			ahead = append(append(ahead, op), replies...)
			size += sizeOf(op) + sizeOf(replies...)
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

// scanSessions visits the operations on the stored sessions that the entries don't use, each with the deletions of its
// replies. from may be nil.
func (c *changes) scanSessions(from []byte, sweep bool, visit func(op rows.Op, replies []rows.Op) error) error {
	prefix, to := rows.SessionSpan(c.space)
	if from == nil {
		from = prefix
	}
	row := &messages.SessionRow{}
	before := sessionEnd(&c.env.Cfg.Limits, c.group.sessionTime())
	isErased := func(a *messages.Answer) bool { return c.erased.upTo(a.GetActor(), a.GetRejection()) > 0 }
	return c.scanReadable(from, to, func(key, value []byte) error {
		client := string(key[len(prefix):])
		if err := proto.Unmarshal(value, row); err != nil {
			return rows.Corrupt("session", key, err)
		}
		if c.sessions[client] != nil || c.soleAnswers[client] != nil {
			// A sole answer replaces this row unread. Its master may have swept or erased the row's replies already.
			if slices.ContainsFunc(row.GetAnswers(), (*messages.Answer).GetReplyApart) {
				c.noteReplies(sessionOf(client, row))
			}
			return nil
		}
		if sweep && !IsClusterSession(client) && row.GetTouched() < before {
			return visit(rows.Op{Kind: rows.Delete, Key: bytes.Clone(key)}, c.removedReplies(client, row, nil))
		}
		if slices.ContainsFunc(row.GetAnswers(), isErased) {
			if s := sessionOf(client, row); s.Erase(&c.erased) {
				return visit(rows.PutMessage(bytes.Clone(key), s.row()), c.removedReplies(client, row, s))
			}
		}
		return nil
	})
}
