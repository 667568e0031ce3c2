package rows

// Splice is the large part of a value, which is not copied into Op.Value.
type Splice struct {
	// Data belongs between Value[:At] and Value[At:].
	At   int
	Data []byte
	// Source may name a row that has the same bytes, in its Data from From on. A store can refer to
	// them instead of writing them again. The result of a write never depends on it, even if it is wrong.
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
