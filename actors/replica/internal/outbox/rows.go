package outbox

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors"
)

// numbersIn returns the receiving partition and the number in a rows.SendKey.
func numbersIn(key []byte) (to, sequence uint64) {
	return binary.BigEndian.Uint64(key[len(key)-16:]), binary.BigEndian.Uint64(key[len(key)-8:])
}

// These are fields of messages.Send.
const kindField, fromKindField, fromKeyField = 3, 8, 9

// actorsIn returns the receiver's kind and the sender in the row of a send. It copies no payload, and reuses the strings that
// equal those of the previous row.
func actorsIn(row []byte, previous actors.ActorID) (kind []byte, from actors.ActorID, err error) {
	for len(row) > 0 {
		field, wireType, size := protowire.ConsumeField(row)
		if size < 0 {
			return nil, from, protowire.ParseError(size)
		}
		if wireType == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(row[protowire.SizeTag(field):])
			switch field {
			case kindField:
				kind = value
			case fromKindField:
				from.Kind = reuse(previous.Kind, value)
			case fromKeyField:
				from.Key = reuse(previous.Key, value)
			}
		}
		row = row[size:]
	}
	return kind, from, nil
}

func reuse(previous string, text []byte) string {
	if previous == string(text) {
		return previous
	}
	return string(text)
}
