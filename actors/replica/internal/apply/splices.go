package apply

import (
	"reflect"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// normalEntry is raft's type of the entries with effects.
const normalEntry = 0

// loggedEntry locates large values in the encoded form of an entry. The zero value makes no splices.
type loggedEntry struct {
	group, index, term uint64
	data               []byte
	// source is the entry's row; nil until it is needed.
	source *rows.Source
}

// splice returns a large value as a splice, with its source if it is a slice of the entry's data.
func (e *loggedEntry) splice(value []byte) *rows.Splice {
	if len(value) < rows.SpliceBytes || len(e.data) == 0 {
		return nil
	}
	from := reflect.ValueOf(&value[0]).Pointer() - reflect.ValueOf(&e.data[0]).Pointer()
	// The difference is unsigned, so this also catches a value that lies before the data.
	if from >= uintptr(len(e.data)) {
		return &rows.Splice{Data: value}
	}
	if e.source == nil {
		e.source = &rows.Source{Key: rows.LogKey(e.group, e.index), Head: rows.EncodeLogEntry(e.term, normalEntry, nil), Data: e.data}
	}
	return &rows.Splice{Data: value, Source: e.source, From: int(from)}
}

// put returns the operation that writes a value.
func (e *loggedEntry) put(key, value []byte) rows.Op {
	if splice := e.splice(value); splice != nil {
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
