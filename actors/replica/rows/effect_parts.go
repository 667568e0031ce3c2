package rows

import (
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// partDecoder decodes the usual forms of the effects that a run of a workflow has in each turn. It leaves
// all other forms to protobuf.
type partDecoder struct {
	writes  slab[messages.BucketWrite]
	tasks   slab[messages.Work]
	causes  slab[decodedCause]
	indexes slab[messages.IndexChange]

	deliveries slab[decodedDelivery]
	atomics    slab[decodedAtomic]
	positions  slab[messages.LogPosition]
	locals     slab[decodedLocal]
	// kept is set within a prepared turn, which becomes a row as it is.
	kept bool
	// The turns of a transaction repeat its remaining sends and its locked actors.
	sends  repeated[messages.Send]
	locked repeated[messages.ActorName]
	// names caches recent names of methods, buckets, tasks and nodes, by a hash.
	names [32]string
}

// decodedCause is the end of a task.
type decodedCause struct {
	cause messages.Cause
	task  messages.Cause_Work
	done  messages.WorkDone
}

// slab allocates values that are used until reset.
type slab[T any] struct{ used []T }

// next returns an unused value. A kept one is in new memory, so it outlasts reset.
func (s *slab[T]) next(kept bool) *T {
	if kept {
		return new(T)
	}
	if len(s.used) == cap(s.used) {
		s.used = make([]T, 0, max(2*cap(s.used), 4)) // the values so far stay where they are
	}
	s.used = s.used[:len(s.used)+1]
	return &s.used[len(s.used)-1]
}

func (s *slab[T]) reset() {
	clear(s.used)
	s.used = s.used[:0]
}

func (p *partDecoder) reset() {
	p.writes.reset()
	p.tasks.reset()
	p.causes.reset()
	p.indexes.reset()
	p.deliveries.reset()
	p.atomics.reset()
	p.positions.reset()
	p.locals.reset()
	p.sends, p.locked = repeated[messages.Send]{}, repeated[messages.ActorName]{}
}

// name returns b as a string, which it allocates only if it has not seen it recently.
func (p *partDecoder) name(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	recent := &p.names[(len(b)+3*int(b[0])+7*int(b[len(b)-1]))%len(p.names)]
	*recent = shared(b, *recent)
	return *recent
}

// errRare ends the decoding of a message that has an unusual field.
var errRare = errors.New("a rare field")

// orKnown decodes a message again with protobuf, if its decoding has ended with errRare.
func orKnown(err error, data []byte, m proto.Message) error {
	if !errors.Is(err, errRare) {
		return err
	}
	proto.Reset(m)
	return decodeKnown(data, m)
}

func (p *partDecoder) bucketWrite(data []byte, t *messages.Turn) error {
	w := p.writes.next(p.kept)
	t.Buckets = append(t.Buckets, w)
	return orKnown(eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | length:
			w.Bucket = p.name(value)
		case 2<<3 | length:
			w.Key = value
		case 3<<3 | length:
			w.Value = value
		case 4<<3 | varint:
			w.Deleted = number != 0
		default:
			return errRare
		}
		return nil
	}), data, w)
}

func (p *partDecoder) indexChange(data []byte, e *messages.Entry) error {
	c := p.indexes.next(p.kept)
	e.Indexes = append(e.Indexes, c)
	return orKnown(eachField(data, func(tag, number uint64, value []byte) error {
		switch {
		case tag == 1<<3|varint && number == uint64(messages.IndexOperation_INDEX_OPERATION_DELETE):
			c.Operation = messages.IndexOperation_INDEX_OPERATION_DELETE
		case tag == 2<<3|length:
			c.Key = value
		case tag == 4<<3|varint:
			c.Offset = uint32(number)
		default:
			return errRare
		}
		return nil
	}), data, c)
}

func (p *partDecoder) timerChange(data []byte, t *messages.Turn) error {
	c := &messages.TimerChange{}
	t.Timers = append(t.Timers, c)
	return orKnown(eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | length:
			c.Name = p.name(value)
		case 2<<3 | length:
			c.Timer = &messages.Timer{}
			return p.timer(value, c.GetTimer())
		case 3<<3 | varint:
			c.WasDue = int64(number)
		default:
			return errRare
		}
		return nil
	}), data, c)
}

func (p *partDecoder) timer(data []byte, timer *messages.Timer) error {
	return eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | varint:
			timer.Due = int64(number)
		case 2<<3 | length:
			timer.Method = p.name(value)
		case 3<<3 | length:
			timer.Payload = value
		default:
			return errRare
		}
		return nil
	})
}

func (p *partDecoder) task(data []byte, t *messages.Turn) error {
	w := p.tasks.next(p.kept)
	t.Works = append(t.Works, w)
	return orKnown(eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | varint:
			w.Id = number
		case 2<<3 | length:
			w.Name = p.name(value)
		case 3<<3 | length:
			w.Payload = value
		case 4<<3 | length:
			w.Done = p.name(value)
		case 5<<3 | length:
			w.IfFailed = &messages.Compensation{}
			return p.compensation(value, w.GetIfFailed())
		case 80<<3 | length:
			w.Label = string(value)
		case 82<<3 | length:
			w.Uid = string(value)
		case 83<<3 | length:
			w.State = &messages.TaskState{}
			return p.taskState(value, w.GetState())
		case 85<<3 | varint:
			w.AwaitReturn = number != 0
		default:
			return errRare
		}
		return nil
	}), data, w)
}

func (p *partDecoder) compensation(data []byte, c *messages.Compensation) error {
	return eachField(data, func(tag, _ uint64, value []byte) error {
		switch tag {
		case 1<<3 | length:
			c.Method = p.name(value)
		case 2<<3 | length:
			c.Payload = value
		default:
			return errRare
		}
		return nil
	})
}

func (p *partDecoder) taskState(data []byte, s *messages.TaskState) error {
	return eachField(data, func(tag, number uint64, value []byte) error {
		switch tag {
		case 1<<3 | varint:
			s.Attempt = uint32(number)
		case 2<<3 | length:
			s.Node = p.name(value)
		default:
			return errRare
		}
		return nil
	})
}

func (p *partDecoder) cause(data []byte, t *messages.Turn) error {
	c := p.causes.next(p.kept)
	t.Cause = &c.cause
	return orKnown(eachField(data, func(tag, _ uint64, value []byte) error {
		if tag == 160<<3|length && c.cause.Cause == nil {
			return p.atomicCause(value, &c.cause)
		}
		if tag == 1<<3|length && c.cause.Cause == nil {
			return p.deliveryCause(value, &c.cause)
		}
		if tag != 3<<3|length {
			return errRare
		}
		c.cause.Cause, c.task.Work = &c.task, &c.done
		return decodeTaskDone(value, &c.done)
	}), data, &c.cause)
}

func decodeTaskDone(data []byte, done *messages.WorkDone) error {
	return eachField(data, func(tag, number uint64, _ []byte) error {
		switch tag {
		case 1<<3 | varint:
			done.Id = number
		case 80<<3 | varint:
			done.Attempt = uint32(number)
		default:
			return errRare
		}
		return nil
	})
}
