package ycsb

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/load"
)

// A field mask is a list of strings, which saves generating a message.
type (
	texts = *fieldmaskpb.FieldMask
	none  = *emptypb.Empty
)

const kind = "record"

var (
	insert = actors.NewCommand[texts, none](kind, "Insert")
	// update takes the number of a field, and its value.
	update = actors.NewCommand[texts, none](kind, "Update")
	read   = actors.NewQuery[none, texts](kind, "Read")
)

// Behavior returns the kind whose actors are the records.
func Behavior() *actors.Behavior {
	return actors.Define(kind,
		actors.On(insert, func(tx *actors.Tx[texts], m texts) (none, error) {
			tx.State = m
			return nil, nil
		}),
		actors.On(update, func(tx *actors.Tx[texts], m texts) (none, error) {
			field, err := strconv.Atoi(m.GetPaths()[0])
			if err == nil {
				tx.State.Paths[field] = m.GetPaths()[1]
			}
			return nil, err
		}),
		actors.Read(read, func(v actors.View[texts], _ none) (texts, error) { return v.State, nil }),
	)
}

func scramble(n int64) int64 {
	h := fnv.New64a()
	_, _ = h.Write(binary.LittleEndian.AppendUint64(nil, uint64(n))) // it never fails
	return int64(h.Sum64() >> 1)
}

// keyOf returns the key of the nth record. Inserts thus land all over the order of the keys.
func keyOf(n int64) string { return "user" + strconv.FormatInt(scramble(n), 10) }

// valueOf returns a random value. It starts with its key and field, so that a reader can check it.
func valueOf(key string, field int) string {
	head := key + strconv.Itoa(field)
	return head + load.Value(fieldBytes-len(head))
}

func checkRecord(key string, record texts) error {
	values := record.GetPaths()
	if len(values) != fields {
		return fmt.Errorf("%s has %d fields", key, len(values))
	}
	for field, value := range values {
		if len(value) != fieldBytes || !strings.HasPrefix(value, key) || value[len(key)] != byte('0'+field) {
			return fmt.Errorf("field %d of %s is %q", field, key, value)
		}
	}
	return nil
}
