package rows

import "github.com/ringmaster/ringmaster/messages"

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
		case tag == 1<<3|length && p.Turn == nil && hasOnlyState(value):
			p.Turn = &s.turn.turn
			return d.decodeTurn(value, t, &s.turn)
		case tag == 3<<3|length && p.Sends == nil:
			p.Sends = append(s.sends[:0], &s.first)
			return d.parts.atomicCommand(value, &s.first)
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

// hasOnlyState reports whether a turn lacks the parts whose memory a Decoder reuses.
func hasOnlyState(turn []byte) bool {
	return eachField(turn, func(tag, _ uint64, _ []byte) error {
		if field := tag >> 3; field >= rareTurnFields && (field < 28 || field > 31) {
			return errRare
		}
		return nil
	}) == nil
}

func (p *partDecoder) atomicCommand(data []byte, s *messages.Send) error {
	return eachField(data, func(tag, _ uint64, value []byte) error {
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
		default:
			return errRare
		}
		return nil
	})
}

// decodedAtomic is the cause of the second actor's turn in a transaction.
type decodedAtomic struct {
	cause  messages.Cause_Atomic
	send   messages.AtomicSend
	first  messages.ActorName
	locked [1]*messages.ActorName
}

func (p *partDecoder) atomicCause(data []byte, c *messages.Cause) error {
	a := p.atomics.next()
	c.Cause, a.cause.Atomic = &a.cause, &a.send
	return eachField(data, func(tag, _ uint64, value []byte) error {
		switch {
		case tag == 1<<3|length:
			a.send.FromKind = p.name(value)
		case tag == 2<<3|length:
			a.send.FromKey = string(value)
		case tag == 3<<3|length && a.send.Locked == nil:
			a.send.Locked = append(a.locked[:0], &a.first)
			return eachField(value, func(tag, _ uint64, value []byte) error {
				switch tag {
				case 1<<3 | length:
					a.first.Kind = p.name(value)
				case 2<<3 | length:
					a.first.Key = shared(value, a.send.GetFromKey())
				default:
					return errRare
				}
				return nil
			})
		default:
			return errRare
		}
		return nil
	})
}

func (p *partDecoder) after(data []byte, t *messages.Turn) error {
	at := p.positions.next()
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

// decodedLocal is a part of a local transaction of two actors.
type decodedLocal struct {
	part  messages.LocalPart
	first messages.Send
	sends [1]*messages.Send
}

func (p *partDecoder) local(data []byte, t *messages.Turn) error {
	if t.Local != nil {
		return decodeKnown(data, t.GetLocal())
	}
	l := p.locals.next()
	t.Local = &l.part
	return orKnown(eachField(data, func(tag, number uint64, value []byte) error {
		switch {
		case tag == 1<<3|fixed64:
			l.part.Transaction = number
		case tag == 2<<3|length && l.part.Sends == nil:
			l.part.Sends = append(l.sends[:0], &l.first)
			return p.atomicCommand(value, &l.first)
		case tag == 3<<3|length:
			l.part.Payload = value
		default:
			return errRare
		}
		return nil
	}), data, t.GetLocal())
}
