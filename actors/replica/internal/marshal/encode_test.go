package marshal

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// check compares Encode with the library, and returns the encoding.
func check(t *testing.T, m proto.Message, previous []byte) []byte {
	t.Helper()
	kept := bytes.Clone(previous)
	got, err := Encode(m, previous)
	want, wantErr := library.MarshalAppend(nil, m)
	if fmt.Sprint(err) != fmt.Sprint(wantErr) {
		t.Fatalf("error %v, want %v", err, wantErr)
	}
	if err == nil && (!bytes.Equal(got, want) || (got == nil) != (want == nil)) {
		t.Fatalf("encoded\n%.400x, want\n%.400x", got, want)
	}
	field, err := AppendField([]byte("before"), 3, m)
	if (err == nil) != (wantErr == nil) || (err == nil && !bytes.Equal(field, protowire.AppendBytes([]byte("before\x1a"), want))) {
		t.Fatalf("as a field: %.400x, %v; want the content %.400x", field, err, want)
	}
	if !bytes.Equal(previous, kept) {
		t.Fatal("the previous encoding was changed")
	}
	return got
}

// Each step changes a message and encodes it with the previous encoding, or with an unrelated one.
func TestRandomChanges(t *testing.T) {
	testkit.Slow(t)
	types := []proto.Message{
		&statepb.Kinds{}, &statepb.Kinds{}, &statepb.Kinds{}, &statepb.Proto2{}, &statepb.Edition{},
		&statepb.Opaque{}, &statepb.Inventory{}, &structpb.Struct{}, &messages.Table{},
	}
	unrelated := map[reflect.Type][]byte{}
	for seed := range 10 * len(types) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			r := mutator{rand.New(rand.NewPCG(uint64(seed), 0))}
			m := types[seed%len(types)].ProtoReflect().New().Interface()
			var previous []byte
			for step := range 40 {
				r.change(m.ProtoReflect(), 0)
				if step%8 == 7 {
					previous = unrelated[reflect.TypeOf(m)]
				}
				// A fallback would hide mistakes.
				if _, ok := new(writer).encode(m, previous); !ok {
					t.Fatalf("step %d: the library had to encode the state", step)
				}
				previous = check(t, m, previous)
			}
			unrelated[reflect.TypeOf(m)], _ = proto.MarshalOptions{AllowPartial: true}.Marshal(m) // with unsorted keys
		})
	}
}

func TestSupportedTypes(t *testing.T) {
	for m, want := range map[proto.Message]bool{
		&statepb.Kinds{}: true, &statepb.Proto2{}: true, &statepb.Required{}: true, &statepb.Edition{}: true,
		&statepb.Hybrid{}: true, &statepb.Inventory{}: true, &structpb.Value{}: true,
		&statepb.Opaque{}: false, &statepb.Extendable{}: false, &statepb.Grouped{}: false, &statepb.Delimited{}: false,
		&statepb.Flags{}: false, &dynamicpb.Message{}: false, &struct{ *statepb.Leaf }{}: false,
	} {
		if got := layoutOf(reflect.TypeOf(m)).supported; got != want {
			t.Errorf("%T: supported is %t, want %t", m, got, want)
		}
	}
}

// Handlers can build these values, but decoding and reflection cannot.
func TestUnusualValues(t *testing.T) {
	type kinds = statepb.Kinds
	const invalid = "\xff"
	large := strings.Repeat("é", largeBytes)
	signaling := math.Float32frombits(0x7f800001)
	negativeZero := math.Copysign(0, -1)
	deep := &kinds{}
	for range 3 * depthMax {
		deep = &kinds{ToMessage: map[string]*kinds{"a": deep}}
	}
	for name, m := range map[string]proto.Message{
		"nil":          (*kinds)(nil),
		"nil elements": &kinds{RepeatedMessage: []*kinds{nil}, RepeatedBytes: [][]byte{nil}, Extendable: []*statepb.Extendable{nil}},
		"nil map values": &kinds{
			ToMessage: map[string]*kinds{"": nil}, ToBytes: map[string][]byte{"": nil}, Opaque: map[int32]*statepb.Opaque{0: nil},
		},
		"nil cases":     &kinds{Late: &statepb.Kinds_LateMessage{}, Early: &statepb.Kinds_OneofBytes{}},
		"nil wrapper":   &kinds{Late: (*statepb.Kinds_LateNumber)(nil), PlainBool: true},
		"empty":         &kinds{PlainBytes: []byte{}, OptionalBytes: []byte{}, RepeatedInt32: []int32{}, ToBool: map[string]bool{}},
		"negative zero": &kinds{PlainFloat: float32(negativeZero), PlainDouble: negativeZero},
		"NaN": &kinds{
			PlainFloat: signaling, RepeatedFloat: []float32{signaling}, Early: &statepb.Kinds_OneofFloat{OneofFloat: signaling},
		},
		"NaN in a map": &kinds{ToFloat: map[string]float32{"": signaling}},
		"deep":         deep,
		"embedded":     &struct{ *statepb.Leaf }{&statepb.Leaf{Text: "a"}},

		"invalid string":         &kinds{PlainString: invalid},
		"invalid large string":   &kinds{PlainString: large + invalid},
		"invalid large element":  &kinds{RepeatedString: []string{large, large + invalid}},
		"invalid, was bytes":     &kinds{OptionalString: new(large + invalid)},
		"invalid nested string":  &kinds{PlainMessage: &kinds{PlainString: large + invalid}},
		"invalid key":            &kinds{ToBool: map[string]bool{invalid: true}},
		"invalid value":          &kinds{ToString: map[string]string{"": invalid}},
		"invalid case":           &kinds{Early: &statepb.Kinds_OneofString{OneofString: invalid}},
		"invalid, delegated":     &kinds{Flags: &statepb.Flags{Names: map[bool]string{true: invalid}}},
		"invalid, allowed":       &kinds{Proto2: &statepb.Proto2{Text: new(invalid)}, Edition: &statepb.Edition{Unchecked: new(invalid)}},
		"invalid in an edition":  &kinds{Edition: &statepb.Edition{Checked: new(invalid)}},
		"missing required field": &kinds{Proto2: &statepb.Proto2{Required: map[uint32]*statepb.Required{1: {}}}},
	} {
		t.Run(name, func(t *testing.T) {
			check(t, m, nil)
			if _, ok := m.(*kinds); ok {
				check(t, m,
					check(t, &kinds{PlainString: large, PlainBytes: []byte(large + invalid), RepeatedString: []string{large, large}}, nil))
			}
		})
	}
}

func TestInvalidByteAtEveryPosition(t *testing.T) {
	for length := range 40 {
		for at := range length {
			text := bytes.Repeat([]byte("a"), length)
			text[at] = 0x80
			check(t, &statepb.Leaf{Text: string(text)}, nil)
		}
	}
}

func TestUnchangedStateReturnsPrevious(t *testing.T) {
	m := &statepb.Kinds{PlainBytes: make([]byte, largeBytes), ToInt64: map[string]int64{"a": 1, "b": 2}}
	previous := check(t, m, nil)
	if again := check(t, m, previous); &again[0] != &previous[0] {
		t.Error("an unchanged state was copied")
	}
	m.PlainBytes[7]++
	changed := check(t, m, previous)
	kept := bytes.Clone(changed)
	m.PlainBytes[7]++
	m.ToInt64["a"]++
	check(t, m, changed)
	if !bytes.Equal(changed, kept) {
		t.Error("an encoding shares memory with the state, or with a later encoding")
	}
}

// Without this, every map would be sorted again, and only benchmarks would notice.
func TestKeysAreFoundInPrevious(t *testing.T) {
	leaf := &statepb.Leaf{Text: strings.Repeat("a", 200)}
	m := &statepb.Kinds{
		PlainString: "first", ToString: map[string]string{"": "a", leaf.Text: "b"},
		FromInt32:    map[int32]*statepb.Leaf{math.MinInt32: leaf, 300: nil},
		FromSint32:   map[int32]*statepb.Leaf{math.MinInt32: leaf, 300: nil},
		FromSfixed32: map[int32]*statepb.Leaf{math.MinInt32: leaf, 300: nil},
		FromUint32:   map[uint32]*statepb.Leaf{math.MaxUint32: leaf, 0: nil},
		FromSint64:   map[int64]*statepb.Leaf{math.MinInt64: leaf, 300: nil},
		FromFixed64:  map[uint64]*statepb.Leaf{math.MaxUint64: leaf, 0: nil},
	}
	previous := check(t, m, nil)
	for i, found := range []int{
		knownKeys[string, string](m, 114, &previous),
		knownKeys[int32, unsafe.Pointer](m, 3001, &previous),
		knownKeys[int32, unsafe.Pointer](m, 3002, &previous),
		knownKeys[uint32, unsafe.Pointer](m, 3003, &previous),
		knownKeys[int64, unsafe.Pointer](m, 3005, &previous),
		knownKeys[int32, unsafe.Pointer](m, 3007, &previous),
		knownKeys[uint64, unsafe.Pointer](m, 3010, &previous),
	} {
		if found != 2 {
			t.Errorf("map %d: found %d keys, want 2", i, found)
		}
	}
}

func knownKeys[K cmp.Ordered, V any](m *statepb.Kinds, number uint64, previous *[]byte) int {
	for _, f := range layoutOf(reflect.TypeOf(m)).fields {
		if t, ok := f.entries.(*typedMap[K, V]); ok && t.tag>>3 == number {
			entries := *(*map[K]V)(unsafe.Add(unsafe.Pointer(m), f.offset))
			return t.collectKnown(make([]entry[K, V], len(entries)), entries, previous)
		}
	}
	return 0
}

func TestConcurrentCalls(t *testing.T) {
	var calls sync.WaitGroup
	for seed := range uint64(4) {
		calls.Go(func() {
			r := mutator{rand.New(rand.NewPCG(seed, 1))}
			m := &statepb.Inventory{}
			var got []byte
			for range 50 {
				r.change(m.ProtoReflect(), 0)
				got, _ = Encode(m, got)
				if want, _ := library.Marshal(m); !bytes.Equal(got, want) {
					t.Errorf("seed %d: the encodings differ", seed)
				}
			}
		})
	}
	calls.Wait()
}

// FuzzEncode encodes a decoded message with any previous bytes, and again after a change.
func FuzzEncode(f *testing.F) {
	for seed := range uint64(8) {
		r := mutator{rand.New(rand.NewPCG(seed, 2))}
		m := &statepb.Kinds{}
		var before, after []byte
		for range 6 {
			r.change(m.ProtoReflect(), 1)
			before = after
			after, _ = library.Marshal(m)
		}
		f.Add(after, before, seed)
	}
	f.Fuzz(func(t *testing.T, data, previous []byte, seed uint64) {
		m := &statepb.Kinds{}
		if (proto.UnmarshalOptions{AllowPartial: true}).Unmarshal(data, m) != nil {
			return
		}
		check(t, m, data)
		previous = check(t, m, previous)
		mutator{rand.New(rand.NewPCG(seed, 3))}.change(m.ProtoReflect(), 0)
		check(t, m, previous)
	})
}
