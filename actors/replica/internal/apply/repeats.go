package apply

import (
	"reflect"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

const (
	// repeatBytes is the size from which a row tells the store where the log has its value. A pointer
	// to a smaller value saves less than it costs.
	repeatBytes = 1 << 10
	// normalEntry is raft's type of the entries with effects.
	normalEntry = 0
)

// hasLargeTurns reports whether an entry that the master built is worth decoding again, so that its
// values are slices of its data.
func (e *Entry) hasLargeTurns() bool {
	return len(e.data) > repeatBytes && len(e.data) > len(e.decoded.GetTurns())*repeatBytes/4
}

// loggedEntry locates large values in the encoded form of an entry. The zero value locates none.
type loggedEntry struct {
	group, index, term uint64
	data               []byte
	// source is the entry's row; nil until it is needed.
	source *rows.Source
}

// locate returns where the entry has a value, if that is a large slice of its data.
func (e *loggedEntry) locate(value []byte) *rows.Repeat {
	if len(value) < repeatBytes || len(value) > len(e.data) {
		return nil
	}
	from := reflect.ValueOf(&value[0]).Pointer() - reflect.ValueOf(&e.data[0]).Pointer()
	if from > uintptr(len(e.data)-len(value)) {
		return nil
	}
	if e.source == nil {
		e.source = &rows.Source{Key: rows.LogKey(e.group, e.index), Head: rows.EncodeLogEntry(e.term, normalEntry, nil), Data: e.data}
	}
	return &rows.Repeat{Source: e.source, From: int(from), Length: len(value)}
}
