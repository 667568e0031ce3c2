package specimens

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

func TestEveryFieldIsGeneratedAndHasJSON(t *testing.T) {
	own := (&Specimen{}).ProtoReflect().Type()
	for difference, release := range map[int]protoreflect.MessageType{0: own, len(Removed): More(), -len(Removed): Less()} {
		set := map[protoreflect.Name]bool{}
		for seed := range uint64(200) {
			m := New(seed).Message(release)
			if !bytes.Equal(Encode(m), Encode(New(seed).Message(release))) {
				t.Fatalf("seed %d gives two messages", seed)
			}
			text, err := protojson.Marshal(m)
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			back := release.New().Interface()
			if err := protojson.Unmarshal(text, back); err != nil || !proto.Equal(m, back) {
				t.Fatalf("seed %d: %s comes back as %v: %v", seed, text, back, err)
			}
			for f := range m.ProtoReflect().Range {
				set[f.Name()] = true
			}
		}
		// The only value of null_value is its default.
		if want := own.Descriptor().Fields().Len() + difference - 1; len(set) != want {
			t.Errorf("%d fields were set, want %d", len(set), want)
		}
	}
}
