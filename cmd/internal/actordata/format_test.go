package actordata

import (
	"bytes"
	"encoding/csv"
	"math"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/internal/schema"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// bothTypes returns the types of a kind in a program with its code, and in one without.
func bothTypes[S proto.Message]() (own, foreign *Types) {
	set := actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("thing", "Set")
	b := actors.Define("thing", actors.On(set, func(*actors.Tx[S], *emptypb.Empty) (*emptypb.Empty, error) { return nil, nil }))
	return must(TypesOf(b)), must(newTypes(must(schema.OfKind(b)), nil))
}

var awkwardTexts = []string{
	"plain", "=1+1", "+49 30 1234", "-5", "@SUM(A1)", "＝1", "'quoted", `"quoted"`,
	" =1", "\t=1", "a\r\nb", "a\nb", "a\n=1", "a;=1", `a;"=1`, "a; -1",
	"007", "42", "1e5", "1.10", "12345678901234567890", "2026-01-02", "TRUE", "null", "end ", "\x00\x1b[31m", "ü€😀", `back\slash`, "<&>",
}

// dangerous matches what a spreadsheet may run, also if it splits cells at semicolons.
var dangerous = regexp.MustCompile(`(^\s*|[;\n][\s"]*)([=+@＝]|-\D)|^[\t\r]|^-?\d{12}`)

func checkRoundTrips[S proto.Message](t *testing.T, needsBase64 bool, states ...S) {
	t.Helper()
	own, foreign := bothTypes[S]()
	for i, state := range states {
		a := Actor{Kind: "thing", Key: awkwardTexts[i%len(awkwardTexts)], Version: 3, State: must(encode(state))}
		if actors.ValidateKey(a.Key) != nil {
			a.Key = " key "
		}
		check := func(form string, got Actor, binary bool, err error) {
			t.Helper()
			back := state.ProtoReflect().New().Interface()
			if err == nil {
				err = proto.UnmarshalOptions{AllowPartial: true}.Unmarshal(got.State, back)
			}
			if err != nil || got.Key != a.Key || got.Version != 3 || !proto.Equal(back, state) || binary != needsBase64 {
				t.Errorf("%s: got %q, %v, base64 %v, %v; want %v", form, got.Key, back, binary, err, state)
			}
		}
		line, binary := own.AppendActor(nil, a)
		if other, _ := foreign.AppendActor(nil, a); !bytes.Equal(line, other) || KindOf(line) != "thing" {
			t.Errorf("the lines differ:\n%s%s", line, other)
		}
		for _, types := range []*Types{own, foreign} {
			parsed, err := types.ParseLine(line)
			check(string(line), parsed.Actor, binary, err)

			table := must(types.CSV(types.CSVHeader()))
			row, binary := table.Row(a)
			got, err := table.Parse(must(csv.NewReader(bytes.NewReader(AppendCSV(nil, row))).Read()))
			check(strings.Join(row, ","), got, binary, err)
			for _, cell := range row {
				if dangerous.MatchString(cell) {
					t.Errorf("the cell %q is not safe", cell)
				}
			}
		}
	}
}

func TestStatesReadBack(t *testing.T) {
	var states []*statepb.Kinds
	for _, s := range awkwardTexts {
		states = append(states,
			&statepb.Kinds{PlainString: s, OptionalString: &s, PlainBytes: []byte(s), PlainMessage: &statepb.Kinds{PlainString: s}})
	}
	checkRoundTrips(t, false, append(states,
		&statepb.Kinds{},
		&statepb.Kinds{
			OptionalString: new(""), OptionalBytes: []byte{}, OptionalBool: new(false),
			OptionalInt64: new(int64(0)), PlainMessage: &statepb.Kinds{},
		},
		&statepb.Kinds{
			PlainInt64: math.MinInt64, PlainUint64: math.MaxUint64, PlainInt32: -7,
			PlainSint64: -7, PlainBool: true, PlainEnum: 99, RepeatedInt32: []int32{-1},
		},
		&statepb.Kinds{
			PlainDouble: math.Inf(-1), PlainFloat: 1e-30, OptionalDouble: new(math.NaN()),
			PlainEnum: statepb.Color_COLOR_RED, PlainBytes: []byte{0xfb, 0xff},
		},
		&statepb.Kinds{PlainDouble: 0.1234567890123456, OptionalDouble: new(math.Copysign(0, -1)), Late: &statepb.Kinds_LateNumber{}},
	)...)
	checkRoundTrips(t, false, &statepb.Inventory{CountsByName: map[string]int64{"b": 1, "a;=1": 2}, Items: []*statepb.Item{{Name: "x"}}})
	checkRoundTrips(t, false, &statepb.Proto2{Required: map[uint32]*statepb.Required{1: {}}})
}

func TestBase64KeepsWhatJSONLoses(t *testing.T) {
	top, nested := &statepb.Inventory{}, &statepb.Inventory{Items: []*statepb.Item{{Name: "x"}}}
	top.ProtoReflect().SetUnknown([]byte{0x78, 1})
	nested.Items[0].ProtoReflect().SetUnknown([]byte{0x78, 1})
	checkRoundTrips(t, true, top, nested)
	checkRoundTrips(t, true, &statepb.Proto2{Text: new("\xff")})

	types, _ := bothTypes[*statepb.Inventory]()
	line, _ := types.AppendActor(nil, Actor{Key: "k", State: must(encode(nested))})
	_, err := types.ParseLine(bytes.Replace(line, []byte(`"x"`), []byte(`"y"`), 1))
	if err == nil || !strings.Contains(err.Error(), "differs from its base64") {
		t.Errorf("an edit of %s: got %v", line, err)
	}
}

func TestLinesOfEntries(t *testing.T) {
	types := must(TypesOf(room.Behavior()))
	post := must(encode(&roompb.Post{Text: "hi"}))
	for want, e := range map[string]*Entry{
		`"posts","entry":"ü\"","type":"room.Post","value":{"number":"0","author":"","text":"hi","time":"0"}}`: {
			Bucket: "posts", Key: []byte(`ü"`), Value: post,
		},
		`"posts","entry_base64":"AAAAAAAAAAE=","value_base64":"/w=="}`: {
			Bucket: "posts", Key: []byte(actors.OrderedKey(1)), Value: []byte{0xff},
		},
		`"removed","entry_base64":"/w==",` +
			`"value_base64":""}`: {Bucket: "removed", Key: []byte{0xff}},
	} {
		line, _ := types.AppendEntry(nil, "lobby", e)
		want = `{"kind":"room","key":"lobby","bucket":` + want + "\n"
		if string(line) != want {
			t.Errorf("got %swant %s", line, want)
		}
		if got, err := types.ParseLine(line); err != nil || !proto.Equal(got.Entry, e) {
			t.Errorf("%s: got %v, %v", line, got.Entry, err)
		}
	}
}

func TestBadLinesAndRows(t *testing.T) {
	types := must(TypesOf(room.Behavior()))
	for line, want := range map[string]string{
		`[]`:                                                            "not an object",
		`{"kind":"room","key":"a","state":{`:                            "ends early",
		`{"kind":"room","key":"a","state":{}}1`:                         "text follows",
		`{"kind":"room","key":"a"}`:                                     `either "state"`,
		`{"kind":"room","key":7,"state":{}}`:                            `"key" cannot be a JSON number`,
		`{"kind":"room","key":"","state":{}}`:                           "key is empty",
		`{"kind":"rom","key":"a","state":{}}`:                           `has the kind "rom"`,
		`{"kind":"room","key":"a","stat":{}}`:                           `unknown field "stat"`,
		"{\"kind\":\"room\",\"key\":\"\xff\"}":                          "not valid UTF-8",
		`{"kind":"room","key":"a\ud83d","state":{}}`:                    "half of a character",
		`{"kind":"room","key":"a","state":null}`:                        "not a room.Room",
		`{"kind":"room","key":"a","state":{"post":1}}`:                  `room.Room has an unknown field "post"`,
		`{"kind":"room","key":"a","bucket":"posts","value":{}}`:         `either "entry"`,
		`{"kind":"room","key":"a","bucket":"b","entry":"e","value":{}}`: "no type",
	} {
		if _, err := types.ParseLine([]byte(line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
	for text, want := range map[string]string{
		"(key),post\na,1":          `room.Room has an unknown field "post"`,
		"(key),posts,POSTS\na,1,1": "twice",
		"(KEY),Posts\na,1.2e+20":   "invalid value",
		"(key),members\na,bob":     "is not JSON",
		"(key),posts\na":           "has 1 cells",
		"(key),posts,\na,1,2":      "no column",
	} {
		header, row, _ := strings.Cut(text, "\n")
		table, err := types.CSV(strings.Split(header, ","))
		if err == nil {
			_, err = table.Parse(strings.Split(row, ","))
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
