package marshal

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// The library ends the process on a message that contains itself, and copies unknown fields that nobody could decode.
var (
	errCycle   = errors.New("a message contains itself")
	errUnknown = errors.New("the unknown fields of a message are not in protobuf's binary form")
)

// enclosing is the set of messages around the one that is being checked.
type enclosing map[proto.Message]bool

// check looks for those mistakes. It is slow, so only messages that the writer has failed on get here.
func (e enclosing) check(m protoreflect.Message) (err error) {
	switch {
	case e[m.Interface()]:
		return errCycle
	case !wellFormed(m.GetUnknown()):
		return errUnknown
	}
	e[m.Interface()] = true
	defer delete(e, m.Interface())
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Message() == nil || (f.IsMap() && f.MapValue().Message() == nil):
		case f.IsMap():
			v.Map().Range(func(_ protoreflect.MapKey, v protoreflect.Value) bool {
				err = e.check(v.Message())
				return err == nil
			})
		case f.IsList():
			for i := 0; i < v.List().Len() && err == nil; i++ {
				err = e.check(v.List().Get(i).Message())
			}
		default:
			err = e.check(v.Message())
		}
		return err == nil
	})
	return err
}

func wellFormed(fields []byte) bool {
	for len(fields) > 0 {
		_, _, n := protowire.ConsumeField(fields)
		if n < 0 {
			return false
		}
		fields = fields[n:]
	}
	return true
}
