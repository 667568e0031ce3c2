package marshal

import (
	"math"
	"math/rand/v2"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
)

// mutator makes random changes to messages, as handlers do.
type mutator struct{ *rand.Rand }

// change changes one field of m, or of a message in it.
func (r mutator) change(m protoreflect.Message, depth int) {
	if r.IntN(40) == 0 {
		m.SetUnknown(protowire.AppendString(protowire.AppendTag(m.GetUnknown(), 999, protowire.BytesType), "unknown"))
		return
	}
	if e, ok := m.Interface().(*statepb.Extendable); ok && r.IntN(2) == 0 {
		proto.SetExtension(e, statepb.E_Note, r.text())
		return
	}
	fields := m.Descriptor().Fields()
	switch fd := fields.Get(r.IntN(fields.Len())); {
	case r.IntN(10) == 0:
		m.Clear(fd)
	case fd.IsMap():
		for range 1 + r.IntN(12) {
			r.changeMap(m.Mutable(fd).Map(), fd, depth)
		}
	case fd.IsList():
		for range 1 + r.IntN(12) {
			r.changeList(m.Mutable(fd).List(), fd, depth)
		}
	case fd.Message() != nil:
		r.descend(m.Mutable(fd), depth)
	default:
		m.Set(fd, r.scalar(fd))
	}
}

func (r mutator) descend(v protoreflect.Value, depth int) {
	for range r.IntN(max(5-2*depth, 1)) {
		r.change(v.Message(), depth+1)
	}
}

func (r mutator) changeMap(m protoreflect.Map, fd protoreflect.FieldDescriptor, depth int) {
	switch key := r.scalar(fd.MapKey()).MapKey(); {
	case r.IntN(3) == 0:
		m.Clear(key)
	case fd.MapValue().Message() != nil:
		r.descend(m.Mutable(key), depth)
	default:
		m.Set(key, r.scalar(fd.MapValue()))
	}
}

func (r mutator) changeList(l protoreflect.List, fd protoreflect.FieldDescriptor, depth int) {
	switch {
	case l.Len() > 0 && r.IntN(4) == 0:
		l.Truncate(l.Len() - 1)
	case fd.Message() == nil:
		l.Append(r.scalar(fd))
	case l.Len() > 0 && r.IntN(2) == 0:
		r.descend(l.Get(r.IntN(l.Len())), depth)
	default:
		r.descend(l.AppendMutable(), depth)
	}
}

// bits returns a number that is often small, so that keys repeat, and often at the edge of a type.
func (r mutator) bits() uint64 {
	switch r.IntN(4) {
	case 0:
		return r.Uint64() >> r.IntN(64)
	case 1:
		return 1<<r.IntN(64) - uint64(r.IntN(2))
	}
	return uint64(r.IntN(9) - 4)
}

// text returns a string whose length is often near one at which the encoding changes.
func (r mutator) text() string {
	if r.IntN(12) == 0 {
		lengths := []int{120, largeBytes - 4, largeBytes - 4, 16375}
		return strings.Repeat(string(rune('a'+r.IntN(2))), lengths[r.IntN(len(lengths))]+r.IntN(12))
	}
	words := []string{"", "a", "b", "ab", "é", "\x00", "世界"}
	return words[r.IntN(len(words))] + words[r.IntN(2)]
}

func (r mutator) scalar(fd protoreflect.FieldDescriptor) protoreflect.Value {
	switch n := r.bits(); fd.Kind() {
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(n&1 == 1)
	case protoreflect.EnumKind:
		return protoreflect.ValueOfEnum(protoreflect.EnumNumber(n))
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return protoreflect.ValueOfInt32(int32(n))
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return protoreflect.ValueOfUint32(uint32(n))
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		return protoreflect.ValueOfInt64(int64(n))
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return protoreflect.ValueOfUint64(n)
	case protoreflect.FloatKind:
		f := math.Float32frombits(uint32(n))
		if fd.ContainingMessage().IsMapEntry() && math.IsNaN(float64(f)) {
			f = 1.5 // the library would encode the whole state
		}
		return protoreflect.ValueOfFloat32(f)
	case protoreflect.DoubleKind:
		return protoreflect.ValueOfFloat64(math.Float64frombits(n))
	case protoreflect.StringKind:
		return protoreflect.ValueOfString(r.text())
	}
	return protoreflect.ValueOfBytes([]byte(r.text() + "\xff"[:r.IntN(2)]))
}
