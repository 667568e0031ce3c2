package rows

import (
	"bytes"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// This file decodes the usual forms of the turns of transactions, and leaves all other forms to protobuf.

// decodedPrepared is a prepared turn with the parts that most have.
type decodedPrepared struct {
	prepared messages.PreparedTurn
	turn     decodedTurn
	request  messages.RequestID
	first    messages.Send
	sends    [1]*messages.Send
}

// prepared decodes into new memory, because a prepared turn becomes a row as it is.
func (d *Decoder) prepared(data []byte, t *messages.Turn) error {
	s := &decodedPrepared{}
	p := &s.prepared
	t.Prepared = p
	return orKnown(eachField(data, func(tag, number uint64, value []byte) error {
		switch {
		case tag == 1<<3|length && p.Turn == nil && !d.parts.kept:
			p.Turn, d.parts.kept = &s.turn.turn, true
			err := d.decodeTurn(value, t, &s.turn)
			d.parts.kept = false
			return err
		case tag == 3<<3|length && p.Sends == nil:
			p.Sends = append(s.sends[:0], &s.first)
			return d.parts.atomicCommand(value, &s.first)
		case tag == 3<<3|length:
			return d.parts.sends.appendTo(&p.Sends, value, d.parts.atomicCommand)
		case tag == 4<<3|length:
			p.Request = &s.request
			return decodeRequestID(value, p.GetRequest())
		case tag == 5<<3|varint:
			p.Began = int64(number)
			return nil
		}
		return errRare
	}), data, p)
}

// repeated has the most recent messages of one type in an entry. Without it, a transaction of n actors would decode about n² of them.
type repeated[M any] struct {
	encoded [protocol.TransactionActorsMax][]byte
	decoded [protocol.TransactionActorsMax]*M
	added   int
}

// appendTo decodes a message into new memory, unless it is known, and appends it to a list.
func (r *repeated[M]) appendTo(list *[]*M, data []byte, decode func([]byte, *M) error) error {
	if len(*list) == 1 {
		*list = append(make([]*M, 0, protocol.TransactionActorsMax), (*list)[0])
	}
	for i, known := range r.encoded[:min(r.added, len(r.encoded))] {
		if bytes.Equal(known, data) {
			*list = append(*list, r.decoded[i])
			return nil
		}
	}
	m := new(M)
	if err := decode(data, m); err != nil {
		return err
	}
	r.encoded[r.added%len(r.encoded)], r.decoded[r.added%len(r.encoded)] = data, m
	r.added++
	*list = append(*list, m)
	return nil
}

func (p *partDecoder) atomicCommand(data []byte, s *messages.Send) error {
	return eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 3<<3 | length:
			s.Kind = p.name(value)
		case 4<<3 | length:
			s.Key = string(value)
		case 5<<3 | length:
			s.Method = p.name(value)
		case 6<<3 | length:
			s.Payload = value
		case 8<<3 | length:
			s.FromKind = p.name(value)
		case 9<<3 | length:
			s.FromKey = string(value)
		case 81<<3 | varint:
			s.Forward = number != 0
		case 82<<3 | varint:
			s.Overtakes = number != 0
		default:
			return errRare
		}
		return nil
	})
}

// decodedAtomic is the cause of a turn in a transaction, with room for one locked actor.
type decodedAtomic struct {
	cause  messages.Cause_Atomic
	send   messages.AtomicSend
	first  messages.ActorName
	locked [1]*messages.ActorName
}

func (p *partDecoder) atomicCause(data []byte, c *messages.Cause) error {
	a := p.atomics.next(p.kept)
	c.Cause, a.cause.Atomic = &a.cause, &a.send
	actorName := func(data []byte, name *messages.ActorName) error {
		return eachField(data, func(tag, _ uint64, value []byte) error {
			switch tag {
			case 1<<3 | length:
				name.Kind = p.name(value)
			case 2<<3 | length:
				name.Key = shared(value, a.send.GetFromKey())
			default:
				return errRare
			}
			return nil
		})
	}
	return eachField(data, func(tag, number uint64, value []byte) error {
		switch {
		case tag == 1<<3|length:
			a.send.FromKind = p.name(value)
		case tag == 2<<3|length:
			a.send.FromKey = string(value)
		case tag == 3<<3|length && a.send.Locked == nil:
			a.send.Locked = append(a.locked[:0], &a.first)
			return actorName(value, &a.first)
		case tag == 3<<3|length:
			return p.locked.appendTo(&a.send.Locked, value, actorName)
		case tag == 11<<3|varint:
			a.send.Forward = number != 0
		default:
			return errRare
		}
		return nil
	})
}

func (p *partDecoder) after(data []byte, t *messages.Turn) error {
	at := p.positions.next(p.kept)
	t.After = at
	return orKnown(eachField(data, func(tag, number uint64, _ []byte) error {
		switch tag {
		case 1<<3 | varint:
			at.Partition = number
		case 2<<3 | varint:
			at.Index = number
		default:
			return errRare
		}
		return nil
	}), data, at)
}

// decodedLocal is a part of a last segment, with room for one send.
type decodedLocal struct {
	part  messages.LocalPart
	first messages.Send
	sends [1]*messages.Send
}

func (p *partDecoder) local(data []byte, t *messages.Turn) error {
	if t.Local != nil {
		return decodeKnown(data, t.GetLocal())
	}
	l := p.locals.next(p.kept)
	t.Local = &l.part
	return orKnown(eachField(data, func(tag, number uint64, value []byte) error {
		switch {
		case tag == 1<<3|fixed64:
			l.part.Transaction = number
		case tag == 2<<3|length && l.part.Sends == nil:
			l.part.Sends = append(l.sends[:0], &l.first)
			return p.atomicCommand(value, &l.first)
		case tag == 2<<3|length:
			return p.sends.appendTo(&l.part.Sends, value, p.atomicCommand)
		case tag == 3<<3|length:
			l.part.Payload = value
		default:
			return errRare
		}
		return nil
	}), data, t.GetLocal())
}
