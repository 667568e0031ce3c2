// Package ringstore keeps small documents of the cluster itself on the system partition, with
// compare-and-swap. It also keeps the grants of the limiter of tasks.
//
// A document is the bucket entry of an actor of the ring's kind, beside the ring's table. Clients
// cannot reach it, and a restore does not copy it into the new cluster. Programs before feature
// level 3 lack the methods, so callers check the level first.
package ringstore

import (
	"context"
	"encoding/binary"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// revisionBytes is the length of the revision that precedes a document's data.
	revisionBytes = 8
	// bytesMax limits a document.
	bytesMax = 4 << 20

	rejectChanged = "changed"
	entryKey      = "current"
)

var (
	documents = actors.NewBucket[*wrapperspb.BytesValue]("document")

	get  = actors.NewQuery[*emptypb.Empty, *wrapperspb.BytesValue](actors.SystemKind, "GetDocument")
	swap = actors.NewCommand[*wrapperspb.BytesValue, *emptypb.Empty](actors.SystemKind, "SwapDocument")
)

// Options are the handlers and limits that the ring's behavior needs for documents and grants.
func Options() []actors.Option {
	return []actors.Option{
		actors.Read(get, onGet), actors.On(swap, onSwap), actors.MaxValue(bytesMax), actors.MaxEffects(2 * bytesMax),
		actors.On(AddGrants, onAddGrants), actors.Read(ReadGrants, onReadGrants), actors.On(ageGrants, onAgeGrants),
	}
}

func onGet(v actors.View[*messages.Table], _ *emptypb.Empty) (*wrapperspb.BytesValue, error) {
	stored, _ := documents.Get(v, entryKey)
	return wrapperspb.Bytes(stored.GetValue()), nil
}

func onSwap(tx *actors.Tx[*messages.Table], next *wrapperspb.BytesValue) (*emptypb.Empty, error) {
	if stored, _ := documents.Get(tx, entryKey); decode(next).Revision != decode(stored).Revision+1 {
		return nil, actors.Reject(rejectChanged, "the document has changed")
	}
	documents.Put(tx, entryKey, next)
	return &emptypb.Empty{}, nil
}

// Document is one version of a document.
type Document struct {
	// Revision counts the writes; 0: the document does not exist.
	Revision uint64
	Data     []byte
}

func decode(m *wrapperspb.BytesValue) Document {
	value := m.GetValue()
	if len(value) < revisionBytes {
		return Document{}
	}
	return Document{binary.BigEndian.Uint64(value), value[revisionBytes:]}
}

// Get returns the newest version of a document.
func Get(ctx context.Context, c actors.Client, name string) (Document, error) {
	m, err := get.Call(ctx, c, name, &emptypb.Empty{})
	return decode(m), err
}

// Swap replaces the data of a document that still has the given revision, and reports whether it
// had. After an error, the data may or may not be replaced.
func Swap(ctx context.Context, c actors.Client, name string, revision uint64, data []byte) (swapped bool, err error) {
	_, err = swap.Call(ctx, c, name, wrapperspb.Bytes(append(binary.BigEndian.AppendUint64(nil, revision+1), data...)))
	if actors.RejectionOf(err).GetCode() == rejectChanged {
		return false, nil
	}
	return err == nil, err
}
