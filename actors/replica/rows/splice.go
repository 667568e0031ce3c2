package rows

import "google.golang.org/protobuf/encoding/protowire"

// SpliceBytes is the size from which a state or a bucket entry is written as a splice. A pointer to a smaller
// value would save less than it costs.
const SpliceBytes = 1 << 10

// HasLargeTurn reports whether an encoded log entry may have a value of SpliceBytes.
func HasLargeTurn(data []byte) bool {
	for len(data) > SpliceBytes {
		_, _, n := protowire.ConsumeField(data)
		if n < 0 || n > SpliceBytes {
			return n > 0
		}
		data = data[n:]
	}
	return false
}

// Splice is a part of a value that is not copied into Op.Value. If it has at least SpliceBytes, a store may keep
// the value apart from its rows.
type Splice struct {
	// Data belongs between Value[:At] and Value[At:].
	At   int
	Data []byte
	// Source may name a row that has the same bytes, in its Data from From on. A store can refer to
	// them instead of writing them again. The result of a write never depends on Source, even if Source
	// is wrong.
	Source *Source
	From   int
}

// Source is a row that was written earlier. Its value is Head followed by Data.
type Source struct{ Key, Head, Data []byte }

// Splicer is a Store that accepts splices.
type Splicer interface {
	// AcceptsSplices only marks the type.
	AcceptsSplices()
}

// Parts returns the value of a put in three parts.
func (o *Op) Parts() (head, data, tail []byte) {
	if o.Splice == nil {
		return nil, o.Value, nil
	}
	return o.Value[:o.Splice.At], o.Splice.Data, o.Value[o.Splice.At:]
}
