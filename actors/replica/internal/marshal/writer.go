package marshal

import (
	"encoding/binary"
	"math"
	"reflect"
	"unicode/utf8"
	"unsafe"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

const (
	// depthMax limits the nesting of messages and map entries. Each level may move its content
	// once, to make room for its length.
	depthMax = 64
	// largeBytes is the size from which a string or bytes field of the outermost message bypasses
	// the buffer, so that it is copied only once.
	largeBytes = 1 << 10
)

// writer is the working memory of one call of Encode. Its methods append to b and return it.
type writer struct {
	buffer []byte
	// large are the values that buffer lacks, in order. parts is the whole encoding.
	large []largeValue
	parts [][]byte
	// depth counts the enclosing messages and map entries, whose lengths are not written yet.
	depth int
	// failed is set if the output is useless, and the library has to encode the state.
	failed bool
}

// largeValue is the content of a field, which belongs at an offset of the buffer.
type largeValue struct {
	of     *value
	offset int
	data   []byte
}

// message appends the fields of the struct at p. Previous is an earlier encoding of it, or nil.
func (w *writer) message(b []byte, l *layout, p unsafe.Pointer, previous []byte) []byte {
	if p == nil {
		return b
	}
	for i := range l.fields {
		f := &l.fields[i]
		switch at := unsafe.Add(p, f.offset); f.shape {
		case implicitUint64:
			if n := *(*uint64)(at); n != 0 {
				b = binary.AppendUvarint(binary.AppendUvarint(b, f.tag), n)
			}
		case implicit:
			if !f.isZero(at) {
				b = w.scalar(b, &f.value, at)
			}
		case pointer:
			if to := *(*unsafe.Pointer)(at); to != nil {
				b = w.scalar(b, &f.value, to)
			}
		case nilable:
			if *(*unsafe.Pointer)(at) != nil {
				b = w.value(b, &f.value, at, &previous)
			}
		case repeated:
			b = w.list(b, &f.value, at, &previous)
		case packed:
			b = w.packed(b, &f.value, at)
		case mapped:
			b, previous = f.entries.write(w, b, at, previous)
		case oneof:
			b = w.oneof(b, f.cases, at, &previous)
		}
	}
	if unknown := *(*[]byte)(unsafe.Add(p, l.unknown)); len(unknown) > 0 {
		b = append(b, unknown...)
		w.failed = w.failed || !wellFormed(unknown)
	}
	return b
}

// delegate appends a message of a type that only the library can encode.
func (w *writer) delegate(b []byte, m proto.Message) []byte {
	longer, err := library.MarshalAppend(b, m)
	if err != nil {
		w.failed = true
		return b
	}
	return longer
}

// value appends the value at p with its tag. A message with maps consumes its counterpart in previous.
func (w *writer) value(b []byte, v *value, p unsafe.Pointer, previous *[]byte) []byte {
	if v.kind != messageKind {
		return w.scalar(b, v, p)
	}
	if w.failed || w.depth >= depthMax {
		w.failed = true
		return b
	}
	l, p := v.message, *(*unsafe.Pointer)(p)
	var before []byte
	if l.hasMaps {
		before, *previous = find(*previous, v.tag)
	}
	b = w.open(b, v.tag)
	start := len(b)
	if l.supported {
		b = w.message(b, l, p, before)
	} else if p != nil {
		b = w.delegate(b, reflect.NewAt(l.goType.Elem(), p).Interface().(proto.Message))
	}
	return w.close(b, start)
}

// scalar appends the value at p with its tag. It must not be a message.
func (w *writer) scalar(b []byte, v *value, p unsafe.Pointer) []byte {
	b = binary.AppendUvarint(b, v.tag)
	var text string
	switch v.kind {
	case uint64Kind:
		return binary.AppendUvarint(b, *(*uint64)(p))
	case stringKind:
		text = *(*string)(p)
	case bytesKind:
		data := *(*[]byte)(p)
		text = unsafe.String(unsafe.SliceData(data), len(data))
	default:
		return w.number(b, v.kind, p)
	}
	b = binary.AppendUvarint(b, uint64(len(text)))
	if len(text) < 0x80 && isASCII(text) {
		return append(b, text...)
	}
	if len(text) >= largeBytes && w.depth == 0 {
		w.large = append(w.large, largeValue{v, len(b), unsafe.Slice(unsafe.StringData(text), len(text))})
		return b
	}
	// Whether the field must be UTF-8 is for the library to say.
	if v.kind == stringKind && !utf8.ValidString(text) {
		w.failed = true
	}
	return append(b, text...)
}

// isASCII is faster than utf8.ValidString for short strings, because it reads their ends as a word.
func isASCII(text string) bool {
	var bits uint64
	if len(text) < 8 {
		for i := range len(text) {
			bits |= uint64(text[i])
		}
		return bits < 0x80
	}
	data := unsafe.Slice(unsafe.StringData(text), len(text))
	for bits = binary.LittleEndian.Uint64(data[len(data)-8:]); len(data) > 8; data = data[8:] {
		bits |= binary.LittleEndian.Uint64(data)
	}
	return bits&0x8080808080808080 == 0
}

// number appends the number at p without a tag.
func (w *writer) number(b []byte, k kind, p unsafe.Pointer) []byte {
	var n uint64
	switch k {
	case boolKind:
		n = protowire.EncodeBool(*(*bool)(p))
	case int32Kind:
		n = uint64(*(*int32)(p))
	case uint32Kind:
		n = uint64(*(*uint32)(p))
	case uint64Kind:
		n = *(*uint64)(p)
	case sint32Kind:
		n = protowire.EncodeZigZag(int64(*(*int32)(p)))
	case sint64Kind:
		n = protowire.EncodeZigZag(*(*int64)(p))
	case mapFloatKind:
		// The library converts these values to float64 and back, which may alter a NaN.
		w.failed = w.failed || math.IsNaN(float64(*(*float32)(p)))
		fallthrough
	case fixed32Kind:
		return binary.LittleEndian.AppendUint32(b, *(*uint32)(p))
	case fixed64Kind:
		return binary.LittleEndian.AppendUint64(b, *(*uint64)(p))
	}
	return binary.AppendUvarint(b, n)
}

// elements returns the address of the first element of the slice at p, and its length.
func elements(p unsafe.Pointer) (first unsafe.Pointer, n uintptr) {
	header := *(*[]struct{})(p)
	return unsafe.Pointer(unsafe.SliceData(header)), uintptr(len(header))
}

func (w *writer) list(b []byte, v *value, p unsafe.Pointer, previous *[]byte) []byte {
	first, n := elements(p)
	for i := range n {
		b = w.value(b, v, unsafe.Add(first, i*v.size), previous)
	}
	return b
}

func (w *writer) packed(b []byte, v *value, p unsafe.Pointer) []byte {
	first, n := elements(p)
	if n == 0 {
		return b
	}
	b = w.open(b, v.tag)
	start := len(b)
	for i := range n {
		b = w.number(b, v.kind, unsafe.Add(first, i*v.size))
	}
	return w.close(b, start)
}

// oneof appends the case that the interface at p holds.
func (w *writer) oneof(b []byte, cases []oneofCase, p unsafe.Pointer, previous *[]byte) []byte {
	// All interfaces with methods have the same layout. No method is called.
	wrapper := reflect.ValueOf(*(*interface{ isCase() })(p))
	if !wrapper.IsValid() {
		return b
	}
	t := wrapper.Type()
	for i := range cases {
		if c := &cases[i]; c.wrapper == t && !wrapper.IsNil() {
			return w.value(b, &c.value, wrapper.UnsafePointer(), previous)
		}
	}
	w.failed = true
	return b
}

// open starts a length-delimited field, with one byte for its length.
func (w *writer) open(b []byte, tag uint64) []byte {
	w.depth++
	return append(binary.AppendUvarint(b, tag), 0)
}

// close ends the field whose content begins at start.
func (w *writer) close(b []byte, start int) []byte {
	w.depth--
	if len(b)-start >= 0x80 {
		return insertLength(b, start)
	}
	b[start-1] = byte(len(b) - start)
	return b
}

// insertLength writes a length that needs more than the one byte before start.
func insertLength(b []byte, start int) []byte {
	n := len(b) - start
	more := protowire.SizeVarint(uint64(n)) - 1
	b = append(b, make([]byte, more)...)
	copy(b[start+more:], b[start:])
	binary.PutUvarint(b[start-1:], uint64(n))
	return b
}
