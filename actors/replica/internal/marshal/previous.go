package marshal

import (
	"encoding/binary"
	"unsafe"

	"google.golang.org/protobuf/encoding/protowire"
)

// find returns the content of the first length-delimited field with this tag, and the bytes after
// it. Both are nil if there is none.
func find(data []byte, tag uint64) (content, rest []byte) {
	for len(data) > 0 {
		if content, rest, ok := cut(data, tag); ok {
			return content, rest
		}
		_, _, n := protowire.ConsumeField(data)
		if n < 0 {
			break
		}
		data = data[n:]
	}
	return nil, nil
}

// cut is find for a field at the start of data.
func cut(data []byte, tag uint64) (content, rest []byte, ok bool) {
	if len(data) >= 2 && uint64(data[0]) == tag && data[0]|data[1] < 0x80 {
		if end := 2 + int(data[1]); end <= len(data) {
			return data[2:end], data[end:], true
		}
	}
	got, n := protowire.ConsumeVarint(data)
	if n < 0 || got != tag {
		return nil, data, false
	}
	content, m := protowire.ConsumeBytes(data[n:])
	if m < 0 {
		return nil, data, false
	}
	return content, data[n+m:], true
}

// readKey stores the key of an encoded map entry at p, and returns the rest of the entry. A string
// shares the entry's memory. If the entry does not start with a key, the result is some other key.
func readKey(entry []byte, key *value, p unsafe.Pointer) (rest []byte) {
	if key.kind == stringKind {
		text, rest, _ := cut(entry, key.tag)
		*(*string)(p) = unsafe.String(unsafe.SliceData(text), len(text))
		return rest
	}
	if len(entry) == 0 {
		return nil
	}
	var number uint64
	var n int
	entry = entry[1:]
	switch key.kind {
	case fixed32Kind:
		var short uint32
		short, n = protowire.ConsumeFixed32(entry)
		number = uint64(short)
	case fixed64Kind:
		number, n = protowire.ConsumeFixed64(entry)
	case sint32Kind, sint64Kind:
		number, n = binary.Uvarint(entry)
		number = uint64(protowire.DecodeZigZag(number))
	default:
		number, n = binary.Uvarint(entry)
	}
	if key.size == 4 {
		*(*uint32)(p) = uint32(number)
	} else {
		*(*uint64)(p) = number
	}
	return entry[max(n, 0):]
}
