package rows

import (
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// PutMessage returns the operation that sets a row to a message.
func PutMessage(key []byte, m proto.Message) Op {
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("rows: marshal %T: %v", m, err))
	}
	return Op{Kind: Put, Key: key, Value: value}
}

// DamageAdvice ends the errors about damage that a node cannot repair. It is safe to follow on all nodes at once.
const DamageAdvice = "the store is damaged (RM-0108): keep the data directory, which may have the only copy of some data; " +
	"run 'ringmaster explain RM-0108' for the next steps"

// Corrupt describes a row of the store that cannot be read.
func Corrupt(what string, key []byte, err error) error {
	return fmt.Errorf("the %s at %x cannot be read: %w; %s", what, key, err, DamageAdvice)
}

// ReadError is the error of a request that needed rows which this node's store cannot read: its
// disk fails, or the node was killed and its store is closed. The request did not run, so
// CODE_UNAVAILABLE tells the caller to retry; CODE_FAILED would be final. Errors with a code of
// their own stay as they are.
func ReadError(err error) error {
	if actors.CodeOf(err) != messages.Code_CODE_UNSPECIFIED {
		return err
	}
	if d, damaged := AsDamage(err); damaged {
		return &actors.Error{
			Code: messages.Code_CODE_UNAVAILABLE, Err: err, Message: d.Subject() + " is damaged on this node; retry when it is repaired",
		}
	}
	return &actors.Error{
		Code: messages.Code_CODE_UNAVAILABLE, Err: err,
		Message: "this node cannot read its store: " + err.Error() + "; if this persists, restart the node, or replace its disk",
	}
}

// ReadMeta reads a row that a replica keeps about itself. A missing row is an error.
func ReadMeta(s Store, group uint64, row Meta, into proto.Message) error {
	key := MetaKey(group, row)
	value, found, err := s.Get(key)
	if err != nil {
		return fmt.Errorf("group %d: read the %s: %w", group, row, err)
	}
	if !found {
		return fmt.Errorf("group %d: the %s is missing; %s", group, row, DamageAdvice)
	}
	if err := proto.Unmarshal(value, into); err != nil {
		return Corrupt(row.String(), key, err)
	}
	return nil
}

// List returns the replicas that exist in a store, sorted by group.
func List(s Store) ([]*messages.ReplicaRow, error) {
	var list []*messages.ReplicaRow
	err := s.Scan([]byte{prefixMeta}, []byte{prefixMeta + 1}, func(key, value []byte) error {
		if Meta(key[len(key)-1]) != MetaReplica {
			return nil
		}
		row := &messages.ReplicaRow{}
		if err := proto.Unmarshal(value, row); err != nil {
			return Corrupt("replica row", key, err)
		}
		list = append(list, row)
		return nil
	})
	return list, err
}

// ActorStateRow returns the row of an actor's first state, with its relative key.
func ActorStateRow(kind, key string, state []byte) *messages.Row {
	op := PutMessage(ActorKey(0, actors.ActorID{Kind: kind, Key: key}), &messages.ActorRow{State: state, Version: 1})
	return &messages.Row{Key: RelativeKey(op.Key), Value: op.Value}
}

// EncodeLogEntry returns the stored form of a log entry; kind is raft's entry type.
func EncodeLogEntry(term uint64, kind byte, data []byte) []byte {
	b := binary.AppendUvarint(make([]byte, 0, len(data)+12), term)
	return append(append(b, kind), data...)
}

// DecodeLogEntry decodes EncodeLogEntry's form. data refers to b.
func DecodeLogEntry(b []byte) (term uint64, kind byte, data []byte, err error) {
	term, n := binary.Uvarint(b)
	if n <= 0 || n == len(b) {
		return 0, 0, nil, errors.New("malformed log entry")
	}
	return term, b[n], b[n+1:], nil
}
