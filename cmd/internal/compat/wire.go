package compat

import (
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
)

// value is one occurrence of a field in an encoded message.
type value struct {
	number protowire.Number
	wire   protowire.Type
	// content is the value without its tag and length.
	content []byte
}

// valuesOf iterates over the fields of a message. If the message is malformed, the last value has
// the number 0.
func valuesOf(data []byte) iter.Seq[value] {
	return func(yield func(value) bool) {
		for len(data) > 0 {
			number, wire, tag := protowire.ConsumeTag(data)
			size := -1
			if tag > 0 {
				size = protowire.ConsumeFieldValue(number, wire, data[tag:])
			}
			if size < 0 {
				yield(value{})
				return
			}
			v := value{number, wire, data[tag : tag+size]}
			switch wire {
			case protowire.BytesType:
				v.content, _ = protowire.ConsumeBytes(v.content)
			case protowire.StartGroupType:
				v.content, _ = protowire.ConsumeGroup(number, v.content)
			default:
			}
			data = data[tag+size:]
			if !yield(v) {
				return
			}
		}
	}
}

// varintsOf iterates over one varint, or over packed ones.
func varintsOf(content []byte) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for {
			n, size := protowire.ConsumeVarint(content)
			if size < 0 || !yield(n) {
				return
			}
			content = content[size:]
		}
	}
}

func has(data []byte, number protowire.Number) bool {
	for v := range valuesOf(data) {
		if v.number == number {
			return true
		}
	}
	return false
}
