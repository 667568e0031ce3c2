package protocol

import (
	"bytes"
	"iter"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Protobuf's deterministic encoding stops at an Any, whose value is bytes. anypb.New writes the maps in those bytes in
// a random order, so equal messages have different encodings. Code that compares or hashes an application's message
// uses the canonical form of this file. The runtime stores and delivers the original bytes, which may be signed.
//
// An Any stays as it is if this program lacks its type: without the type, a map looks like a list, whose order matters.

// anyDepthMax limits the levels of Any within Any, because each level decodes its content again.
const anyDepthMax = 8

const anyName = "google.protobuf.Any"

// contents says what the messages of a type can contain, at any depth.
type contents struct{ anAny, aMap, aCycle bool }

// knownContents caches contentsOf.
var knownContents sync.Map

func contentsOf(d protoreflect.MessageDescriptor) contents {
	known, ok := knownContents.Load(d)
	if !ok {
		var c contents
		c.add(d, map[protoreflect.FullName]bool{})
		known, _ = knownContents.LoadOrStore(d, c) //ringmaster:allow it depends only on the type, so it is the same in every turn
	}
	return known.(contents)
}

// add visits a type. enclosing has the types that were seen, and is true for those whose visit has not ended.
func (c *contents) add(d protoreflect.MessageDescriptor, enclosing map[protoreflect.FullName]bool) {
	if d == nil {
		return
	}
	if encloses, seen := enclosing[d.FullName()]; seen {
		c.aCycle = c.aCycle || encloses
		return
	}
	enclosing[d.FullName()] = true
	c.anAny = c.anAny || d.FullName() == anyName || d.ExtensionRanges().Len() > 0
	c.aMap = c.aMap || d.IsMapEntry()
	for i := range d.Fields().Len() {
		c.add(d.Fields().Get(i).Message(), enclosing)
	}
	enclosing[d.FullName()] = false
}

// HoldsAny reports whether a message of a type can contain an Any.
func HoldsAny(d protoreflect.MessageDescriptor) bool { return contentsOf(d).anAny }

// Canonical takes the deterministic encoding of a message, and makes it deterministic inside each Any too. It returns its
// argument if that does not decode. Digests of the result are stored, so it must never change.
func Canonical(t protoreflect.MessageType, encoded []byte) []byte {
	if len(encoded) == 0 || !HoldsAny(t.Descriptor()) {
		return encoded
	}
	return reencode(t, encoded, anyDepthMax)
}

// reencode returns the deterministic encoding of a message, and of so many levels of Any in it.
func reencode(t protoreflect.MessageType, encoded []byte, levels int) []byte {
	m := t.New()
	if (proto.UnmarshalOptions{AllowPartial: true}).Unmarshal(encoded, m.Interface()) != nil {
		return encoded
	}
	repack(m, levels)
	again, err := proto.MarshalOptions{Deterministic: true, AllowPartial: true}.Marshal(m.Interface())
	if err != nil {
		return encoded
	}
	return again
}

// repack encodes the value of each Any in a message again.
func repack(m protoreflect.Message, levels int) {
	d := m.Descriptor()
	if levels == 0 || !HoldsAny(d) {
		return
	}
	if d.FullName() == anyName {
		url := d.Fields().ByName("type_url")
		value := d.Fields().ByName("value")
		if t, err := protoregistry.GlobalTypes.FindMessageByURL(m.Get(url).String()); err == nil {
			m.Set(value, protoreflect.ValueOfBytes(reencode(t, m.Get(value).Bytes(), levels-1)))
		}
		return
	}
	for f, v := range m.Range {
		switch {
		case f.Message() == nil || !HoldsAny(f.Message()):
		case f.IsMap():
			for _, entry := range v.Map().Range {
				repack(entry.Message(), levels)
			}
		case f.IsList():
			for i := range v.List().Len() {
				repack(v.List().Get(i).Message(), levels)
			}
		default:
			repack(v.Message(), levels)
		}
	}
}

// SameMessage reports whether two deterministic encodings differ at most in the order within an Any. It is cheap enough for
// every turn: it decodes only if one encoding is a permutation of the other.
func SameMessage(t protoreflect.MessageType, a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	return len(a) == len(b) && HoldsAny(t.Descriptor()) && permuted(a, b) && bytes.Equal(Canonical(t, a), Canonical(t, b))
}

// permuted reports whether two slices of one length have the same bytes, in any order.
func permuted(a, b []byte) bool {
	const block = 256
	var surplus [256]int32
	for from := 0; from < len(a); from += block {
		to := min(from+block, len(a))
		if bytes.Equal(a[from:to], b[from:to]) {
			continue
		}
		for i := from; i < to; i++ {
			surplus[a[i]]++
			surplus[b[i]]--
		}
	}
	return surplus == [256]int32{}
}

// CanonicalUntyped is [Canonical] for bytes that contain messages of unknown types, such as the effects of a turn. It
// recognizes an Any by the URL that anypb.New writes, even in a field of the type bytes. So it suits checks, but must not
// decide what a node stores or delivers.
func CanonicalUntyped(data []byte) []byte {
	if !HasPackedMap(data) {
		return data
	}
	data = bytes.Clone(data)
	for t, value := range packedMaps(data) {
		// Only reordering in place leaves the lengths of the enclosing fields valid.
		if again := reencode(t, value, 0); len(again) == len(value) && permuted(again, value) {
			copy(value, again)
		}
	}
	return data
}

// SameUntyped is [SameMessage] by [CanonicalUntyped].
func SameUntyped(a, b []byte) bool {
	return bytes.Equal(a, b) || (len(a) == len(b) && bytes.Equal(CanonicalUntyped(a), CanonicalUntyped(b)))
}

// HasPackedMap reports whether [CanonicalUntyped] finds an Any whose type has a map.
func HasPackedMap(data []byte) bool {
	for range packedMaps(data) {
		return true
	}
	return false
}

// packedMaps iterates over the type and value of each Any whose type has a map. It searches a value after yielding it.
func packedMaps(data []byte) iter.Seq2[protoreflect.MessageType, []byte] {
	const valueTag = 2<<3 | byte(protowire.BytesType)
	return func(yield func(protoreflect.MessageType, []byte) bool) {
		// The budget stands for anyDepthMax: each level of nesting yields the same bytes again.
		for rest, budget := data, anyDepthMax*len(data); budget > 0; {
			_, rest, _ = bytes.Cut(rest, []byte("type.googleapis.com/"))
			end := bytes.IndexFunc(rest, func(r rune) bool { return r < '.' || r > 'z' }) // the end of the name
			if end < 0 {
				return
			}
			name := protoreflect.FullName(rest[:end])
			rest = rest[end:]
			value, size := protowire.ConsumeBytes(rest[1:])
			if rest[0] != valueTag || size < 0 {
				continue
			}
			if t, err := protoregistry.GlobalTypes.FindMessageByName(name); err == nil && contentsOf(t.Descriptor()).aMap {
				budget -= size
				if !yield(t, value) {
					return
				}
			}
		}
	}
}
