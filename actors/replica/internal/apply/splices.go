package apply

import (
	"reflect"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

const (
	// spliceBytes is the size from which a row tells the store where the log has its value. A pointer
	// to a smaller value saves less than it costs.
	spliceBytes = 1 << 10
	// normalEntry is raft's type of the entries with effects.
	normalEntry = 0
)

// hasLargeTurns reports whether an entry that the master built is worth decoding again, so that its
// values are slices of its data.
func (e *Entry) hasLargeTurns() bool {
	return len(e.data) > spliceBytes && len(e.data) > len(e.decoded.GetTurns())*spliceBytes/4
}

// loggedEntry locates large values in the encoded form of an entry. The zero value locates none.
type loggedEntry struct {
	group, index, term uint64
	data               []byte
	// source is the entry's row; nil until it is needed.
	source *rows.Source
}

// locate returns a value as a splice, if it is a large slice of the entry's data.
func (e *loggedEntry) locate(value []byte) *rows.Splice {
	if len(value) < spliceBytes || len(value) > len(e.data) {
		return nil
	}
	from := reflect.ValueOf(&value[0]).Pointer() - reflect.ValueOf(&e.data[0]).Pointer()
	if from > uintptr(len(e.data)-len(value)) {
		return nil
	}
	if e.source == nil {
		e.source = &rows.Source{Key: rows.LogKey(e.group, e.index), Head: rows.EncodeLogEntry(e.term, normalEntry, nil), Data: e.data}
	}
	return &rows.Splice{Data: value, Source: e.source, From: int(from)}
}

// put returns the operation that writes a value.
func (e *loggedEntry) put(key, value []byte) rows.Op {
	if splice := e.locate(value); splice != nil {
		return rows.Op{Kind: rows.Put, Key: key, Splice: splice}
	}
	return rows.Op{Kind: rows.Put, Key: key, Value: value}
}

// put returns the operation that writes an actor's row.
func (s *stateRow) put(key []byte, arena *rows.Arena) rows.Op {
	if s.splice == nil {
		return rows.Op{Kind: rows.Put, Key: key, Value: arena.ActorRow(s.state, s.behaviorVersion, s.version)}
	}
	// The state is the first field of a messages.ActorRow.
	head := protowire.AppendVarint(protowire.AppendTag(make([]byte, 0, 16), 1, protowire.BytesType), uint64(len(s.state)))
	s.splice.At = len(head)
	return rows.Op{Kind: rows.Put, Key: key, Value: append(head, arena.ActorRow(nil, s.behaviorVersion, s.version)...), Splice: s.splice}
}
