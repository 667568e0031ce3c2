package rowfile

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/ringmaster/ringmaster/internal/dev/specimens"
)

// asRow removes what rows treat differently on purpose: null and "" leave a field unset, and an enum must know its number.
func asRow(m *specimens.Specimen) {
	if m == nil {
		return
	}
	if len(m.GetFieldMask().GetPaths()) == 0 {
		m.FieldMask = nil
	}
	if _, null := m.GetValue().GetKind().(*structpb.Value_NullValue); null {
		m.Value = nil
	}
	for f, v := range m.ProtoReflect().Range {
		if f.Enum() != nil && !f.IsList() && f.Enum().Values().ByNumber(v.Enum()) == nil {
			m.ProtoReflect().Clear(f)
		}
	}
	asRow(m.GetChild())
}

func TestGeneratedMessagesSurviveAsJSONRows(t *testing.T) {
	for seed := range uint64(200) {
		want := specimens.New(seed).Specimen()
		want.Renamed = "key"
		asRow(want)
		text, err := protojson.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		m, err := NewMapper(MapperConfig{Request: want.ProtoReflect().Type(), Key: "otherName"})
		if err != nil {
			t.Fatal(err)
		}
		if _, got, err := m.Object(text); err != nil || !bytes.Equal(got, specimens.Encode(want)) {
			back := &specimens.Specimen{}
			_ = proto.Unmarshal(got, back) // only for the report
			t.Fatalf("seed %d: %v\ngot  %v\nwant %v", seed, err, back, want)
		}
	}
}
