package apply

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A large reply is stored apart from its session, in a row of its own. Inside the session's row, it would be written again
// with each later answer, fill the master's memory, and be read by every sweep and erasure.
//
// The row exists exactly as long as its answer: the write that confirms, erases or expires the answer deletes it. A busy
// client confirms most answers before the next write of rows, so their replies never get a row. The others point into
// their log entry, like large states.
//
// The master decides which replies are apart, because replicas must have the same rows while their programs differ.

// inlineReplyBytes is the size up to which a reply stays in its session's row.
const inlineReplyBytes = 4 << 10

// InlineReplyMax returns the size above which a session drops a reply, unless its turn stores it apart.
func InlineReplyMax(l *shared.Limits) int { return cmp.Or(l.StoredReplyBytes, inlineReplyBytes) }

// HasRoomFor reports whether a reply belongs into the session's row. It uses only half of the row, because a master
// forgets confirmed answers earlier than the replicas do.
func (s *Session) HasRoomFor(bytes int) bool {
	return bytes <= inlineReplyBytes && s.replyBytes+bytes <= sessionBytesMax/2
}

// HasReplyApart reports whether any answer has its reply in a row of its own.
func (s *Session) HasReplyApart() bool { return len(s.replyKeys()) > 0 }

// replyKeys returns the relative keys of the session's replies, in no particular order.
func (s *Session) replyKeys() (keys []string) {
	for _, a := range s.Answers.All {
		if a.Apart {
			keys = append(keys, string(protocol.ReplyKey(s.Client, a.Sequence, a.Digest)))
		}
	}
	return keys
}

// ReplyIn returns the answer's reply from an entry; nil if the entry does not have its turn.
func (a *Answer) ReplyIn(e *messages.Entry, client string) []byte {
	for _, t := range e.GetTurns() {
		if id := t.GetRequest(); t.GetDigest() == a.Digest && id.GetSequence() == a.Sequence && string(id.GetClient()) == client {
			return protocol.ReplyOf(t)
		}
	}
	return nil
}

// ReplyApart reads the reply of a committed answer; nil if it was deleted.
func (pt *Partition) ReplyApart(client string, a *Answer) ([]byte, error) {
	if entries := pt.unwritten.WaitingFrom(a.Index); len(entries) > 0 && entries[0].Index == a.Index {
		if reply := a.ReplyIn(entries[0].Effects(), client); reply != nil {
			return reply, nil
		}
	}
	reply, _, err := pt.env.Cfg.Store.Get(rows.Key(pt.Space, protocol.ReplyKey(client, a.Sequence, a.Digest)))
	return reply, err
}

// replyRow is the row of a reply in a write of rows.
type replyRow struct {
	// stored is set if the store may have the row. put is set if an entry has the reply.
	stored bool
	put    *rows.Op
}

func (c *changes) setReply(key string, row replyRow) {
	if c.replies == nil {
		c.replies = map[string]replyRow{}
	}
	c.replies[key] = row
}

// addReply adds the reply of a turn that stores it apart.
func (c *changes) addReply(t *messages.Turn) {
	key := protocol.ReplyKey(string(t.GetRequest().GetClient()), t.GetRequest().GetSequence(), t.GetDigest())
	row := c.replies[string(key)]
	row.put = new(c.group.entry.put(rows.Key(c.space, key), protocol.ReplyOf(t)))
	c.setReply(string(key), row)
}

// noteReplies takes a stored session that the changes may replace.
func (c *changes) noteReplies(s *Session) {
	for _, key := range s.replyKeys() {
		c.setReply(key, replyRow{stored: true, put: c.replies[key].put})
	}
}

// finishReplies writes the new replies whose answers remain, and deletes the stored ones whose answers are gone.
func (c *changes) finishReplies() {
	if len(c.replies) == 0 {
		return
	}
	for _, s := range c.sessions {
		for _, key := range s.replyKeys() {
			if put := c.replies[key].put; put != nil {
				c.ops.add(*put)
			}
			delete(c.replies, key)
		}
	}
	for key, row := range c.replies {
		if row.stored {
			c.ops.remove(rows.Key(c.space, []byte(key)))
		}
	}
}

// removedReplies deletes the replies that a stored session had, and that are not in what is left of it. left may be nil.
func (c *changes) removedReplies(client string, row *messages.SessionRow, left *Session) (ops []rows.Op) {
	for _, a := range row.GetAnswers() {
		if a.GetReplyApart() && (left == nil || !left.Answers.Get(a.GetSequence()).Apart) {
			ops = append(ops, rows.Op{Kind: rows.Delete, Key: rows.Key(c.space, protocol.ReplyKey(client, a.GetSequence(), a.GetDigest()))})
		}
	}
	return ops
}

// removeOrphanedReplies deletes the replies of damaged sessions that their repaired rows don't have. While a session was
// damaged, this replica could not tell which replies its confirmations, erasures and expiry had ended.
func (c *changes) removeOrphanedReplies(d rows.Damage, repaired *messages.RowRange) (ops []rows.Op) {
	orphans := c.repliesWithin(d)
	for i, key := range repaired.GetKeys() {
		if row := (&messages.SessionRow{}); rows.IsSession(key) && proto.Unmarshal(repaired.GetValues()[i], row) == nil {
			for _, kept := range sessionOf(string(key[1:]), row).replyKeys() {
				delete(orphans, kept)
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(orphans)) {
		ops = append(ops, rows.Op{Kind: rows.Delete, Key: rows.Key(c.space, []byte(key))})
	}
	return ops
}

// repliesWithin returns the relative keys of the stored and new replies whose sessions are damaged.
func (c *changes) repliesWithin(d rows.Damage) map[string]bool {
	keys := map[string]bool{}
	// add reports whether later sessions may be damaged too.
	add := func(key []byte) bool {
		client, _ := protocol.ClientOfReply(key[1:])
		session := rows.SessionKey(c.space, client)
		if bytes.Compare(session, d.To) >= 0 {
			return false
		}
		if bytes.Compare(session, d.From) >= 0 {
			keys[string(key)] = true
		}
		return true
	}
	for key := range c.replies {
		add([]byte(key))
	}
	from := rows.Key(c.space, []byte{protocol.ReplyRow})
	to := rows.PrefixEnd(from)
	sessions, _ := rows.SessionSpan(c.space)
	if first, within := bytes.CutPrefix(d.From, sessions); within {
		from = append(from, first...)
	}
	err := c.scanReadable(from, to, func(key, _ []byte) error {
		if !add(rows.RelativeKey(key)) {
			return rows.ErrStop
		}
		return nil
	})
	if err != nil && !errors.Is(err, rows.ErrStop) {
		panic(fmt.Errorf("partition %d: look for the replies of damaged sessions: %w", c.pt.Number, err))
	}
	return keys
}
