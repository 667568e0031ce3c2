package schema

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/checks/checkspb"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/internal/dev/specimens"
)

type note = *checkspb.Note

func kindWith[S proto.Message](kind string) *actors.Behavior {
	return actors.Define(kind, actors.On(actors.NewCommand[S, S](kind, "Do"), func(_ *actors.Tx[S], m S) (S, error) { return m, nil }))
}

// keeper creates a token in the call that defines its kind.
func keeper[V proto.Message](kind, bucket string) *actors.Behavior {
	actors.NewBucket[V](bucket)
	return kindWith[note](kind)
}

var (
	// The source does not show which kinds use these.
	_ = actors.NewBucket[note]("open")
	_ = actors.NewBucket[*checkspb.Tally]("open")
	_ = actors.NewBucket[*timestamppb.Timestamp]("open")
	// The package room has this name too, and the engine the next.
	_ = actors.NewBucket[*timestamppb.Timestamp]("posts")
	_ = actors.NewBucket[*timestamppb.Timestamp]("skipped")
	// These are from the proto files of two states.
	_ = actors.NewBucket[*checkspb.Tally]("parts")
	_ = actors.NewBucket[*specimens.Leaf]("parts")
)

func nameOf(t protoreflect.MessageType) string {
	if t == nil {
		return "unknown"
	}
	return string(t.Descriptor().Name())
}

func TestKindsWithOneBucketNameKeepTheirTypes(t *testing.T) {
	visitor := keeper[*timestamppb.Timestamp]("visitor", "history")
	player := keeper[*checkspb.Tally]("player", "history")
	door := keeper[*timestamppb.Timestamp]("door", "openings")
	specimen := kindWith[*specimens.Specimen]("specimen")
	for _, test := range []struct {
		kind         *actors.Behavior
		bucket, want string
	}{
		{visitor, "history", "Timestamp"},
		{player, "history", "Tally"},
		{door, "history", "unknown"},
		{door, "openings", "Timestamp"},
		{door, "posts", "Timestamp"},
		{room.Behavior(), "posts", "Post"},
		{door, "skipped", "Timestamp"},
		{door, "parts", "Tally"},
		{specimen, "parts", "Leaf"},
		{door, "open", "unknown"},
	} {
		if got := nameOf(Buckets(test.kind)[test.bucket].Own); got != test.want {
			t.Errorf("%s of %s: got %s, want %s", test.bucket, test.kind.Kind(), got, test.want)
		}
	}
}

func TestValuesOnlyRuleTypesOut(t *testing.T) {
	open := Buckets(kindWith[note]("cart"))["open"]
	for want, values := range map[string][]proto.Message{
		"Note":    {&checkspb.Note{From: "tea"}},
		"Tally":   {&checkspb.Tally{Count: 7, Disorder: 1}},
		"unknown": {&checkspb.Tally{Count: 7}, &timestamppb.Timestamp{Seconds: 7}, &checkspb.Note{}, &checkspb.Tally{Disorder: 1}},
	} {
		for _, value := range values {
			if got := nameOf(open.TypeOf(specimens.Encode(value))); got != want {
				t.Errorf("%v: got %s, want %s", value, got, want)
			}
		}
	}
}
