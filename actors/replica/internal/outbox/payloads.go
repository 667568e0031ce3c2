package outbox

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// smallPayload is the size up to which a waiting send keeps its payloads in memory. Such payloads cost less
// than the rest of the send.
const smallPayload = 256

// payloadBytes is the size of a send's payload and of its compensation's payload.
func payloadBytes(s *messages.Send) int {
	return len(s.GetPayload()) + len(s.GetIfRejected().GetPayload())
}

// Written drops the payloads of large sends, and the sends in tails, up to an entry, because the store has their rows now.
func (o *Outbox) Written(index uint64) {
	o.unstored = slices.DeleteFunc(o.unstored, func(s *outgoingSend) bool {
		if s.index <= index {
			s.dropPayloads()
		}
		return s.index <= index
	})
	o.unwritten.drain(func(st *stream) {
		if t := st.tail; t != nil {
			t.written(index)
			if len(t.unwritten) > 0 {
				o.unwritten.push(st)
			}
		}
	})
	o.wakeForErasures()
}

// dropPayloads frees the payloads of a send, which remain in its row. It changes a copy, because an attempt
// may share the original.
func (s *outgoingSend) dropPayloads() {
	whole := s.send
	s.send = &messages.Send{
		Partition: whole.GetPartition(), Sequence: whole.GetSequence(), Kind: whole.GetKind(), Key: whole.GetKey(),
		Method: whole.GetMethod(), FromKind: whole.GetFromKind(), FromKey: whole.GetFromKey(),
	}
	s.onDisk = true
}

// whole returns a send with its payloads. After an error, it returns the send without them.
func (o *Outbox) whole(st *stream, s *outgoingSend) (*messages.Send, error) {
	if !s.onDisk {
		return s.send, nil
	}
	key := rows.SendKey(o.state.Partitions()[st.id.from].Space, st.id.to, s.send.GetSequence())
	value, found, err := o.env.Cfg.Store.Get(key)
	if err != nil {
		return s.send, fmt.Errorf("read a send of %s: %w", s.pair().from, err)
	}
	if !found {
		return s.send, rows.Corrupt("send", key, errors.New("it is missing"))
	}
	stored := &messages.Send{}
	if err := proto.Unmarshal(value, stored); err != nil {
		return s.send, rows.Corrupt("send", key, err)
	}
	return stored, nil
}
