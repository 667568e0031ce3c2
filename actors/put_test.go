package actors_test

import (
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// failingStore fails its scans, except the first few, each of which finds one row.
type failingStore struct {
	rows.Store
	found [][]byte
}

var errDisk = errors.New("disk on fire")

func (s *failingStore) Scan(_, _ []byte, visit func(key, value []byte) error) error {
	if len(s.found) == 0 {
		return errDisk
	}
	key := s.found[0]
	s.found = s.found[1:]
	if key == nil {
		return nil
	}
	return visit(key, nil)
}

// An import retries a step that is unavailable, and gives up on one that has failed.
func TestPutOnAnUnreadableStore(t *testing.T) {
	for name, found := range map[string][][]byte{
		"names":   nil,
		"entries": {rows.BucketKey(0, box, "shelf", []byte("k")), nil},
	} {
		t.Run(name, func(t *testing.T) {
			b := newCrate(t).behavior
			live, err := b.Activate(box, actors.Stored{Version: 1}, rows.NewBuckets(&failingStore{found: found}, 0, box, &rows.Overlay{}))
			if err != nil {
				t.Fatal(err)
			}
			put, _ := b.Builtin(messages.MethodPut)
			step, err := proto.Marshal(&messages.PutStep{ToEnd: true, Replace: true})
			if err != nil {
				t.Fatal(err)
			}
			_, err = live.Command(actors.Input{Method: put, Payload: step})
			if actors.CodeOf(err) != actors.CodeUnavailable || !errors.Is(err, errDisk) {
				t.Errorf("got %v: %v, want %v", actors.CodeOf(err), err, actors.CodeUnavailable)
			}
		})
	}
}

// The next master may be an older program, which would ignore a condition.
func TestRepairsNeedLevel4(t *testing.T) {
	b := newCrate(t).behavior
	put, _ := b.Builtin(messages.MethodPut)
	for _, step := range []*messages.PutStep{{Repair: "r1"}, {Delete: true}, {Patch: &messages.PutPatch{}}} {
		live, err := b.Activate(box, actors.Stored{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		live.SetHost(&library.Host{Level: func() uint32 { return 3 }})
		payload, _ := proto.Marshal(step)
		if _, err := live.Command(actors.Input{Method: put, Payload: payload}); err == nil || !strings.Contains(err.Error(), "finalize") {
			t.Errorf("%v: got %v, want the advice to finalize the upgrade", step, err)
		}
	}
}
