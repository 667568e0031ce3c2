package actordata

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/checks/checkspb"
	"github.com/ringmaster/ringmaster/internal/dev/specimens"
	"github.com/ringmaster/ringmaster/internal/schema"
)

var specimenType = (&specimens.Specimen{}).ProtoReflect().Type()

// typesOfRelease returns the types of a kind whose state and bucket have a release of Specimen.
func typesOfRelease(release protoreflect.MessageType) *Types {
	const name = "specimens.Specimen"
	files := must(proto.Marshal(specimens.Files(release)))
	return must(newTypes(&schema.Kind{Kind: "thing", Version: 1, State: name, Buckets: map[string]string{"b": name}, Files: files}, nil))
}

// conversions export a message with the types of one release, and import it with those of another.
var conversions = map[string]func(from, to *Types, data []byte) ([]byte, error){
	"a state's line": func(from, to *Types, data []byte) ([]byte, error) {
		line, _ := from.AppendActor(nil, Actor{Key: "k", State: data})
		parsed, err := to.ParseLine(line)
		return parsed.Actor.State, err
	},
	"an entry's line": func(from, to *Types, data []byte) ([]byte, error) {
		line, _ := from.AppendEntry(nil, "k", &Entry{Bucket: "b", Key: []byte("e"), Value: data})
		parsed, err := to.ParseLine(line)
		return parsed.Entry.GetValue(), err
	},
	"a row": func(from, to *Types, data []byte) ([]byte, error) {
		row, _ := must(from.CSV(from.CSVHeader())).Row(Actor{Key: "k", State: data})
		parsed, err := must(to.CSV(from.CSVHeader())).Parse(must(csv.NewReader(bytes.NewReader(AppendCSV(nil, row))).Read()))
		return parsed.State, err
	},
}

// known returns a message without the fields that a release lacks.
func known(release protoreflect.MessageType, m proto.Message) proto.Message {
	read := release.New().Interface()
	must(0, proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(specimens.Encode(m), read))
	return read
}

func TestExportsLoadInOtherReleases(t *testing.T) {
	less := specimens.Less()
	more := specimens.More()
	for name, test := range map[string]struct{ data, from, to protoreflect.MessageType }{
		"the same release":                   {specimenType, specimenType, specimenType},
		"fields were added":                  {specimenType, specimenType, more},
		"unset fields were removed":          {less, specimenType, less},
		"neither release knows some fields":  {more, specimenType, specimenType},
		"only the importer knows the fields": {more, specimenType, more},
	} {
		from := typesOfRelease(test.from)
		to := typesOfRelease(test.to)
		for seed := range uint64(10) {
			m := specimens.New(seed).Message(test.data)
			for form, convert := range conversions {
				got, err := convert(from, to, specimens.Encode(m))
				back := test.data.New().Interface()
				if err != nil || proto.Unmarshal(got, back) != nil || !proto.Equal(back, m) {
					t.Fatalf("%s, seed %d, %s: %v\ngot  %v\nwant %v", name, seed, form, err, back, m)
				}
			}
		}
	}
}

func TestDataOfRemovedFieldsIsNotDroppedSilently(t *testing.T) {
	from := typesOfRelease(specimenType)
	less := specimens.Less()
	for _, m := range []*specimens.Specimen{
		{PlainBool: true},
		{PlainInt64: 7, PlainFloat: 1},
		{PlainString: "false"},
		{PlainString: "null"},
		{PlainEnum: specimens.Color_COLOR_RED},
		{RepeatedString: []string{""}},
		{ByString: map[string]string{"": ""}},
		{Timestamp: &timestamppb.Timestamp{}},
		{Child: &specimens.Specimen{PlainDouble: 0.5}},
		{ByFixed64: map[uint64]*specimens.Specimen{1: {PlainInt32: 1}}},
	} {
		for form, convert := range conversions {
			to := typesOfRelease(less)
			if _, err := convert(from, to, specimens.Encode(m)); err == nil || !strings.Contains(err.Error(), "--ignore-unknown") {
				t.Errorf("%s of %v: got %v", form, m, err)
			}
			var notes string
			to.Unknown.Ignore, to.Unknown.Note = true, func(text string) { notes += text }
			got, err := convert(from, to, specimens.Encode(m))
			if err != nil || !bytes.Equal(got, specimens.Encode(known(less, m))) || strings.Count(notes, "--ignore-unknown") != 1 {
				t.Errorf("%s of %v: got %q, %v, and the notes %q", form, m, got, err, notes)
			}
		}
	}
}

func TestEditsBesideTheBinaryFormAreNotIgnored(t *testing.T) {
	from := typesOfRelease(specimens.Less())
	to := typesOfRelease(specimenType)
	a := Actor{Key: "k", State: specimens.Encode(&specimens.Specimen{PlainBool: true, Renamed: "old"})}
	line, _ := from.AppendActor(nil, a)
	for _, edit := range []string{`"otherName":"new"`, `"otherName":"old","plainBool":false`, `"otherName":"old","typo":1`} {
		if _, err := to.ParseLine(bytes.Replace(line, []byte(`"otherName":"old"`), []byte(edit), 1)); err == nil {
			t.Errorf("the edit %s was ignored", edit)
		}
	}
	row, _ := must(from.CSV(from.CSVHeader())).Row(a)
	row[slices.Index(row, "old")] = ""
	if _, err := must(to.CSV(from.CSVHeader())).Parse(row); err == nil {
		t.Error("an emptied cell was ignored")
	}
}

func keeper[V proto.Message](kind string) *actors.Behavior {
	type note = *checkspb.Note
	actors.NewBucket[V]("history")
	return actors.Define(kind, actors.On(actors.NewCommand[note, note](kind, "Do"), func(*actors.Tx[note], note) (note, error) {
		return nil, nil
	}))
}

func TestEntriesOfKindsWithOneBucketName(t *testing.T) {
	visitor := keeper[*timestamppb.Timestamp]("visitor")
	keeper[*checkspb.Tally]("player")
	types := must(newTypes(must(schema.OfKind(visitor)), nil))
	e := &Entry{Bucket: "history", Key: []byte("x"), Value: specimens.Encode(&timestamppb.Timestamp{Seconds: 1700000000})}
	const start = `{"kind":"visitor","key":"a","bucket":"history","entry":"x",`
	want := start + `"type":"google.protobuf.Timestamp","value":"2023-11-14T22:13:20Z"}` + "\n"
	if line, _ := types.AppendEntry(nil, "a", e); string(line) != want {
		t.Errorf("got %swant %s", line, want)
	}
	// 0.6.0 wrote the second line.
	for _, line := range []string{want, start + `"type":"checks.Tally","value":{"count":"1700000000","last":"0","disorder":"0"}}`} {
		if got, err := types.ParseLine([]byte(line)); err != nil || !proto.Equal(got.Entry, e) {
			t.Errorf("%s: got %v, %v", line, got.Entry, err)
		}
	}
}
