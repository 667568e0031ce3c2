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

// A wrong hint breaks nothing, so only this test notices that values are written twice.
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
		r := op.Repeat
		if (r != nil) != (len(op.Value) > repeatBytes) {
			t.Fatalf("the row %q of %d bytes has the hint %v", op.Key, len(op.Value), r != nil)
		}
		if r == nil {
			continue
		}
		large++
		if !bytes.Equal(r.Source.Key, rows.LogKey(1, 7)) || !bytes.Equal(slices.Concat(r.Source.Head, r.Source.Data), rows.EncodeLogEntry(3, 0, data)) {
			t.Fatalf("the source of %q is not the entry's row", op.Key)
		}
		if !bytes.Equal(op.Value[r.At:r.At+r.Length], data[r.From:r.From+r.Length]) || len(op.Value)-r.Length > 10 {
			t.Errorf("the row %q does not repeat %d bytes from %d", op.Key, r.Length, r.From)
		}
	}
	if large != 6 {
		t.Errorf("%d large rows, want 6", large)
	}
}
