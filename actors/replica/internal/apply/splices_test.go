package apply

import (
	"bytes"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/messages"
)

// A wrong source breaks nothing, so only this test notices that values are written twice.
func TestLargeRowsNameTheirPlaceInTheLog(t *testing.T) {
	cfg := shared.Config{Store: memstore.New(), Clock: func() int64 { return 0 }, Steady: func() int64 { return 0 }}
	s := New(shared.NewEnv(shared.NewNode(cfg), 1, 1), &Buffers{})
	s.Reset(&messages.AppliedRow{})
	entry := &messages.Entry{Term: 3}
	for i, size := range []int{2000, 100, 70_000, 2000} {
		value := append(bytes.Repeat([]byte{'.'}, size), byte(i)) // all start alike
		entry.Turns = append(entry.Turns, &messages.Turn{
			Kind: "file", Key: string(rune('a' + i)), Version: 1,
			State:   &messages.StateChange{Change: &messages.StateChange_Whole{Whole: value}},
			Reply:   value,
			Buckets: []*messages.BucketWrite{{Bucket: "parts", Key: []byte("first"), Value: append(value, '+')}},
		})
	}
	data, err := proto.Marshal(entry)
	if err != nil {
		t.Fatal(err)
	}
	s.Applied = 7
	s.Add(3, data, entry)
	large := 0
	for _, op := range s.Build(3) {
		r := op.Splice
		if len(op.Value) > rows.SpliceBytes {
			t.Fatalf("%d bytes were copied into the row %q", len(op.Value), op.Key)
		}
		if r == nil {
			continue
		}
		large++
		if !bytes.Equal(r.Source.Key, rows.LogKey(1, 7)) ||
			!bytes.Equal(slices.Concat(r.Source.Head, r.Source.Data), rows.EncodeLogEntry(3, 0, data)) {
			t.Fatalf("the source of %q is not the entry's row", op.Key)
		}
		if !bytes.HasPrefix(data[r.From:], r.Data) {
			t.Errorf("the row %q does not repeat %d bytes from %d", op.Key, len(r.Data), r.From)
		}
		want := r.Data
		if bytes.Contains(op.Key, []byte("sfile")) {
			want = rows.PutMessage(nil, &messages.ActorRow{State: r.Data, Version: 1}).Value
		}
		if head, data, tail := op.Parts(); !bytes.Equal(slices.Concat(head, data, tail), want) {
			t.Errorf("the row %q is %x, its data, and %x", op.Key, head, tail)
		}
	}
	if large != 6 {
		t.Errorf("%d large rows, want 6", large)
	}
}
