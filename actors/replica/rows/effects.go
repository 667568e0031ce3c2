package rows

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/messages"
)

// DecodeEffects decodes a messages.Entry as proto.Unmarshal does, at a quarter of the cost: the turns of an
// entry share their memory, and bytes refer to data, which must not change. Every slave decodes every turn, so
// the cost matters. A field or value that this program does not know is an error: ignoring it would
// make the effects differ from the effects that the master computed. FuzzDecodeEffects compares the two
// decoders.
func DecodeEffects(data []byte) (*messages.Entry, error) { return new(Decoder).Decode(data) }

// Decoder decodes entries into memory that it reuses, and that therefore stays in the processor's
// cache. The zero value is ready to use.
type Decoder struct {
	slab  []decodedTurn
	turns []*messages.Turn
	parts partDecoder
}

// decodedTurn is a turn with the parts that most turns have.
type decodedTurn struct {
	turn    messages.Turn
	request messages.RequestID
	state   messages.StateChange
	whole   messages.StateChange_Whole
}

// Decode is DecodeEffects. The next call overwrites the turns, their request IDs, state changes,
// bucket writes, tasks, causes, positions and local parts, and the index changes, but nothing that these refer to.
func (d *Decoder) Decode(data []byte) (*messages.Entry, error) {
	var count, reports int
	err := eachField(data, func(tag, _ uint64, _ []byte) error {
		switch tag {
		case 3<<3 | length:
			count++
		case 4<<3 | length:
			reports++
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	clear(d.slab)
	d.parts.reset()
	d.slab = slices.Grow(d.slab[:0], count)[:count]
	d.turns = slices.Grow(d.turns[:0], count)
	e := &messages.Entry{Turns: d.turns}
	e.Delivered = slices.Grow(e.GetDelivered(), reports)
	delivered := make([]messages.Delivered, reports)
	return e, eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | varint:
			e.Term = number
		case 2<<3 | varint:
			e.Time = int64(number)
		case 3<<3 | length:
			s := &d.slab[len(e.GetTurns())]
			last := (*messages.Turn)(nil)
			if n := len(e.GetTurns()); n > 0 {
				last = e.Turns[n-1]
			}
			e.Turns = append(e.Turns, &s.turn)
			return d.decodeTurn(value, last, s)
		case 60<<3 | length:
			return d.parts.indexChange(value, e)
		case 4<<3 | length:
			report := &delivered[len(e.GetDelivered())]
			e.Delivered = append(e.Delivered, report)
			return decodeDelivered(value, report)
		case 5<<3 | length:
			if e.GetRestore() == nil {
				e.Restore = &messages.RestoreStep{}
			}
			return decodeKnown(value, e.GetRestore())
		case 6<<3 | varint:
			e.Leap = int64(number)
		case 8<<3 | length:
			e.Release = string(value)
		case 130<<3 | varint:
			e.TagsAnswers = number != 0
		case 200<<3 | varint:
			e.Reconciled = number
		case 7<<3 | varint, 7<<3 | length:
			return decodeKnown(appendRare(nil, tag, number, value), e)
		default:
			return unknownField("Entry", tag)
		}
		return nil
	})
}

// rareTurnFields is the first of the fields of a turn that most turns do not have. Rare fields without
// a decoder here are left to protobuf.
const rareTurnFields = 21

func (d *Decoder) decodeTurn(data []byte, last *messages.Turn, s *decodedTurn) error {
	t := &s.turn
	id := &s.request
	change := &s.state
	whole := &s.whole
	var rare []byte
	err := eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | length:
			t.Kind = shared(value, last.GetKind())
		case 2<<3 | length:
			t.Key = string(value)
		case 3<<3 | length:
			t.Method = d.parts.name(value)
		case 4<<3 | length:
			t.Request = id
			return decodeRequestID(value, id)
		case 5<<3 | varint:
			t.BehaviorVersion = number
		case 6<<3 | length:
			t.State = change
			return decodeChange(value, change, whole)
		case 7<<3 | length:
			t.Reply = value
		case 8<<3 | length:
			if t.GetRejection() == nil {
				t.Rejection = &messages.Rejection{}
			}
			return decodeKnown(value, t.GetRejection())
		case 9<<3 | fixed64:
			t.Digest = number
		case 20<<3 | varint:
			t.Version = number
		case 21<<3 | length:
			return d.parts.bucketWrite(value, t)
		case 22<<3 | length:
			return d.parts.send(value, t)
		case 23<<3 | length:
			return d.parts.timerChange(value, t)
		case 25<<3 | length:
			return d.parts.task(value, t)
		case 26<<3 | length:
			return d.parts.cause(value, t)
		case 28<<3 | varint:
			t.Content = number
		case 29<<3 | varint:
			t.DurationUs = uint32(number)
		case 30<<3 | length:
			t.Caller = shared(value, last.GetCaller())
		case 31<<3 | varint:
			t.Offset = uint32(number)
		case 32<<3 | length:
			t.Asked = shared(value, last.GetAsked())
		case 33<<3 | length:
			t.Sample = value
		case 34<<3 | varint:
			t.SoleAnswer = number != 0
		case 35<<3 | varint:
			t.ReplyApart = number != 0
		case 36<<3 | varint:
			t.ReplyIsState = number != 0
		case 160<<3 | length:
			return d.prepared(value, t)
		case 161<<3 | varint:
			t.Decides = number != 0
		case 162<<3 | length:
			return d.parts.after(value, t)
		case 163<<3 | length:
			return d.parts.local(value, t)
		case 164<<3 | length:
			if t.Unanswered == nil {
				t.Unanswered = &messages.RequestID{}
			}
			return decodeRequestID(value, t.GetUnanswered())
		case 165<<3 | fixed32:
			t.ReplyOrigin = uint32(number)
		default:
			if tag>>3 < rareTurnFields {
				return unknownField("Turn", tag)
			}
			rare = appendRare(rare, tag, number, value)
		}
		return nil
	})
	if err != nil || len(rare) == 0 {
		return err
	}
	return decodeKnown(rare, t)
}

// appendRare copies a field for protobuf to decode.
func appendRare(b []byte, tag, number uint64, value []byte) []byte {
	switch tag & 7 {
	case varint:
		return protowire.AppendVarint(protowire.AppendVarint(b, tag), number)
	case fixed64:
		return protowire.AppendFixed64(protowire.AppendVarint(b, tag), number)
	case length:
		return protowire.AppendBytes(protowire.AppendVarint(b, tag), value)
	case fixed32:
		return protowire.AppendFixed32(protowire.AppendVarint(b, tag), uint32(number))
	}
	// No known field is a group, so only the field's number matters for the error.
	field := protowire.Number(tag >> 3)
	return protowire.AppendGroup(protowire.AppendTag(b, field, protowire.StartGroupType), field, nil)
}

// shared returns b as a string. If that equals before, it returns before and allocates nothing.
func shared(b []byte, before string) string {
	if string(b) == before {
		return before
	}
	return string(b)
}

func decodeRequestID(data []byte, id *messages.RequestID) error {
	return eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | length:
			id.Client = value
		case 2<<3 | varint:
			id.Sequence = number
		case 3<<3 | varint:
			id.LowWater = number
		default:
			return unknownField("RequestID", tag)
		}
		return nil
	})
}

func decodeChange(data []byte, change *messages.StateChange, whole *messages.StateChange_Whole) error {
	return eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | length:
			whole.Whole = value
			change.Change = whole
		case 2<<3 | varint:
			change.Change = &messages.StateChange_Deleted{Deleted: number != 0}
		case 10<<3 | length:
			// As in protobuf, a message that occurs twice is merged.
			d := change.GetDelta()
			if d == nil {
				d = &messages.StateDelta{}
				change.Change = &messages.StateChange_Delta{Delta: d}
			}
			return decodeKnown(value, d)
		default:
			return unknownField("StateChange", tag)
		}
		return nil
	})
}

// The wire types of the fields, as they appear in their tags.
const (
	varint  = uint64(protowire.VarintType)
	fixed32 = uint64(protowire.Fixed32Type)
	fixed64 = uint64(protowire.Fixed64Type)
	length  = uint64(protowire.BytesType)
)

// eachField visits the fields of an encoded message. tag combines the field number and the wire
// type. Numeric fields are passed in number, the others in value.
func eachField(data []byte, visit func(tag, number uint64, value []byte) error) error {
	for len(data) > 0 {
		field, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return fmt.Errorf("malformed entry: %w", protowire.ParseError(n))
		}
		data = data[n:]
		var number uint64
		var value []byte
		switch kind {
		case protowire.VarintType:
			number, n = protowire.ConsumeVarint(data)
		case protowire.Fixed64Type:
			number, n = protowire.ConsumeFixed64(data)
		case protowire.Fixed32Type:
			var short uint32
			short, n = protowire.ConsumeFixed32(data)
			number = uint64(short)
		case protowire.BytesType:
			value, n = protowire.ConsumeBytes(data)
			if n > 0 {
				value = slices.Clip(value)
			}
		default:
			n = protowire.ConsumeFieldValue(field, kind, data)
		}
		if n < 0 {
			return fmt.Errorf("malformed entry: %w", protowire.ParseError(n))
		}
		if err := visit(protowire.EncodeTag(field, kind), number, value); err != nil {
			return err
		}
		data = data[n:]
	}
	return nil
}
