package topic

import (
	"encoding/binary"
	"encoding/hex"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Each message changes the record of each subscriber twice. With a row per record, that would cost about half as much as the
// subscribers' own turns. So neighbors on the ring share a row, called a block. They also share a stream of sends, and so
// answer at about the same time.
//
// A block's key is a prefix of its subscribers' paths. A new subscriber joins the first block on its path that has room.

const (
	// shortestKey gives 4,096 blocks, so the subscribers of a small topic rarely rewrite each other's records.
	shortestKey = 3
	// blockMax limits the subscribers of a block. It keeps a turn with the longest keys and the most receipts within its size.
	blockMax = 32
)

var blocks = actors.NewBucket[*messages.TopicBlock](protocol.SubscribersBucket)

// pathOf returns the longest key that a subscriber's block can have.
func pathOf(actor actors.ActorID) string {
	path := binary.BigEndian.AppendUint16(make([]byte, 0, 10), uint16(protocol.KeyPosition(actor.Key)>>48))
	return hex.EncodeToString(binary.BigEndian.AppendUint64(path, protocol.ActorHash(actor.Kind, actor.Key)))
}

// block is a row that a turn has read.
type block struct {
	*messages.TopicBlock
	changed bool
}

// block returns a row, which is empty if it does not exist.
func (t *turn) block(key string) *block {
	if b := t.blocks[key]; b != nil {
		return b
	}
	row, found := blocks.Get(t, key)
	if !found {
		row = &messages.TopicBlock{}
	}
	t.blocks[key] = &block{TopicBlock: row}
	return t.blocks[key]
}

// find returns a subscription and its block, or nil. It needs the ID, because a new subscription can overtake the end of the
// previous one.
func (t *turn) find(actor actors.ActorID, relation uint64) (*messages.TopicSubscriber, *block) {
	path := pathOf(actor)
	for n := shortestKey; ; n++ {
		b := t.block(path[:n])
		for _, s := range b.GetSubscribers() {
			if s.GetKey() == actor.Key && s.GetKind() == actor.Kind && uint64(s.GetRelation()) == relation {
				return s, b
			}
		}
		if !b.GetOverflowed() {
			return nil, nil
		}
	}
}

// blockWithRoom returns the block for a new subscription.
func (t *turn) blockWithRoom(actor actors.ActorID) *block {
	path := pathOf(actor)
	for n := shortestKey; ; n++ {
		b := t.block(path[:n])
		if len(b.GetSubscribers()) < blockMax || n == len(path) {
			return b
		}
		if !b.GetOverflowed() {
			b.Overflowed, b.changed = true, true
		}
	}
}

// saveBlocks writes the changed blocks.
func (t *turn) saveBlocks() {
	for _, key := range slices.Sorted(maps.Keys(t.blocks)) {
		switch b := t.blocks[key]; {
		case !b.changed:
		case len(b.GetSubscribers()) == 0 && !b.GetOverflowed(): // find needs an overflowed block to reach the later ones
			blocks.Delete(t, key)
		default:
			blocks.Put(t, key, b.TopicBlock)
		}
	}
}

// changePage visits a page of subscribers, from the block with a key on, until done reports true. It writes the blocks for
// which change reports true. It returns the key at which to continue, or nil at the end.
func (t *turn) changePage(from []byte, done func() bool, change func(*messages.TopicSubscriber) bool) (next []byte) {
	visited := 0
	for key, b := range blocks.Range(t, string(from), "") {
		if visited >= pageRows || done() {
			return []byte(key)
		}
		visited += max(len(b.GetSubscribers()), 1)
		changed := false
		for _, s := range b.GetSubscribers() {
			if done() {
				next = []byte(key)
				break
			}
			changed = change(s) || changed
		}
		if changed {
			blocks.Put(t, key, b)
		}
		if next != nil {
			break
		}
	}
	return next
}
