package rows

import (
	"bytes"

	"github.com/ringmaster/ringmaster/messages"
)

// This file decodes the usual forms of sends and their deliveries. A topic has one of each per subscriber and message.

func (p *partDecoder) send(data []byte, t *messages.Turn) error {
	var previous *messages.Send
	if n := len(t.Sends); n > 0 {
		previous = t.Sends[n-1]
	}
	s := &messages.Send{}
	t.Sends = append(t.Sends, s)
	return orKnown(eachField(data, func(tag, number uint64, value []byte) error {
		switch {
		case tag == 1<<3|varint:
			s.Partition = number
		case tag == 2<<3|varint:
			s.Sequence = number
		case tag == 3<<3|length:
			s.Kind = p.name(value)
		case tag == 4<<3|length:
			s.Key = string(value)
		case tag == 5<<3|length:
			s.Method = p.name(value)
		case tag == 6<<3|length && bytes.Equal(value, previous.GetPayload()):
			s.Payload = previous.GetPayload() // the copies of a topic's message share their memory
		case tag == 6<<3|length:
			s.Payload = bytes.Clone(value) // an undelivered send must not keep its whole entry in memory
		case tag == 7<<3|length && s.IfRejected == nil:
			s.IfRejected = &messages.Compensation{}
			return p.methodOnly(value, s.GetIfRejected())
		case tag == 11<<3|length:
			s.CorrelationId = string(value)
		default:
			return errRare
		}
		return nil
	}), data, s)
}

func (p *partDecoder) methodOnly(data []byte, c *messages.Compensation) error {
	return eachField(data, func(tag, _ uint64, value []byte) error {
		if tag != 1<<3|length {
			return errRare
		}
		c.Method = p.name(value)
		return nil
	})
}

// decodedDelivery is the cause of a turn that handles a send.
type decodedDelivery struct {
	cause    messages.Cause_Delivery
	delivery messages.Delivery
}

func (p *partDecoder) deliveryCause(data []byte, cause *messages.Cause) error {
	c := p.deliveries.next(p.kept)
	d := &c.delivery
	cause.Cause, c.cause.Delivery = &c.cause, d
	return eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | varint:
			d.Source = number
		case 2<<3 | varint:
			d.Sequence = number
		case 3<<3 | length:
			d.FromKind = p.name(value)
		case 4<<3 | length:
			d.FromKey = string(value)
		default:
			return errRare
		}
		return nil
	})
}

func decodeDelivered(data []byte, d *messages.Delivered) error {
	return orKnown(eachField(data, func(tag, number uint64, _ []byte) error {
		switch tag {
		case 1<<3 | varint:
			d.Partition = number
		case 2<<3 | varint:
			d.Sequence = number
		case 3<<3 | varint:
			d.From = number
		case 4<<3 | varint:
			d.Offset = uint32(number)
		default:
			return errRare
		}
		return nil
	}), data, d)
}
