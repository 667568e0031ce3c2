// Package specimens generates messages for the tests of conversions, such as exports and JSON. [Specimen] has every type of
// field, [More] and [Less] are other releases of it, and a [Generator] fills any of them with extreme numbers and awkward text.
package specimens

import (
	"math"
	"math/rand/v2"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Texts are strings that conversions tend to change. All are valid UTF-8.
var Texts = []string{
	"", "plain", " ", " leading", "trailing ", "\u00a0no-break\u00a0", "\ttab\t",
	"a\rb", "a\nb", "a\r\nb", "\r", "\n", "\r\n", "a\n\nb", "a\u2028b\u2029", "a\u0085b",
	"\ufeff", "\ufeffbom", "bom\ufeff", "\x00", "a\x00b", "\x1a", "\x1b[31m", "\x7f", "\u200b", "\u202eabc", "\ufffd", "\uffff",
	`"`, `"quoted"`, `a"b`, `""`, "'", "'quoted", "''", `\`, `\n`, `\u0041`, `\N`, "a,b", "a;b", ",", "a|b", "a/b", "%41", "..",
	"=1+1", "+1", "-1", "@name", "#N/A", "a;=1", "a\n=1", "＝1", "sep=;", "<b>&amp;</b>",
	"😀", "𝒳", "é", "e\u0301", "Ã©", "日本語",
	"0", "-0", "007", "1.0", "1,5", "1e5", "1.23457E+11", "123456789012345678", "0x10", "NaN", "Infinity", "2024-01-02", "1-Jan", "12:30",
	"null", "NULL", "None", "undefined", "true", "FALSE", "{}", "[]", `{"a":1}`, `["a"]`,
	"Total", "(key)", "__proto__", "constructor", "@type",
}

var (
	integers = []int64{
		0, 1, -1, 127, 128, math.MaxInt32, math.MinInt32, math.MaxUint32, 123456789012, 1<<53 - 1, 1<<53 + 1, -(1<<53 + 1),
		math.MaxInt64, math.MinInt64,
	}
	// The NaN is the one that decoders produce; JSON has no form for the bits of others.
	floats = []float64{
		0, math.Copysign(0, -1), 1, -1.5, 0.1, 1.0 / 3, 1e21, 1e-7, 123456789012, math.NaN(), math.Inf(1), math.Inf(-1),
		math.MaxFloat32, math.SmallestNonzeroFloat32, math.MaxFloat64, math.SmallestNonzeroFloat64,
	}
)

// depthMax limits the nesting of messages.
const depthMax = 3

// Generator draws values. The same seed gives the same values. Every message has a JSON form.
type Generator struct{ rand *rand.Rand }

// New returns a generator.
func New(seed uint64) *Generator { return &Generator{rand.New(rand.NewPCG(seed, 0))} }

func pick[T any](g *Generator, from ...T) T { return from[g.rand.IntN(len(from))] }

// Text returns one of [Texts], or two of them joined.
func (g *Generator) Text() string {
	if g.rand.IntN(4) == 0 {
		return pick(g, Texts...) + pick(g, Texts...)
	}
	return pick(g, Texts...)
}

// Bytes returns a text, or bytes that are not UTF-8.
func (g *Generator) Bytes() []byte {
	return []byte(pick(g, g.Text(), "\xff\xfe", "\xfb\xef\xbe", "\x00\x80"))
}

// Specimen returns a message with about a third of its fields set.
func (g *Generator) Specimen() *Specimen {
	s := &Specimen{}
	g.fill(s.ProtoReflect(), 0)
	return s
}

// Message is like [Generator.Specimen] for any type, such as [More] or [Less].
func (g *Generator) Message(t protoreflect.MessageType) proto.Message {
	m := t.New()
	g.fill(m, 0)
	return m.Interface()
}

func (g *Generator) fill(m protoreflect.Message, depth int) {
	fields := m.Descriptor().Fields()
	if g.fillWellKnown(m, depth) {
		return
	}
	odds := 3
	if depth > 0 && fields.Len() > 10 { // keeps recursive messages small
		odds = 15
	}
	for i := range fields.Len() {
		if g.rand.IntN(odds) == 0 {
			g.set(m, fields.Get(i), depth)
		}
	}
}

func (g *Generator) set(m protoreflect.Message, f protoreflect.FieldDescriptor, depth int) {
	switch {
	case f.Message() != nil && depth >= depthMax:
	case f.IsMap():
		entries := m.Mutable(f).Map()
		for range 1 + g.rand.IntN(3) {
			entries.Set(g.scalar(f.MapKey()).MapKey(), g.value(f.MapValue(), entries.NewValue(), depth))
		}
	case f.IsList():
		list := m.Mutable(f).List()
		for range 1 + g.rand.IntN(3) {
			list.Append(g.value(f, list.NewElement(), depth))
		}
	default:
		m.Set(f, g.value(f, m.NewField(f), depth))
	}
}

// value returns a scalar, or fills an empty message.
func (g *Generator) value(f protoreflect.FieldDescriptor, empty protoreflect.Value, depth int) protoreflect.Value {
	if f.Message() == nil {
		return g.scalar(f)
	}
	g.fill(empty.Message(), depth+1)
	return empty
}

func (g *Generator) scalar(f protoreflect.FieldDescriptor) protoreflect.Value {
	n := pick(g, integers...)
	switch f.Kind() {
	case protoreflect.BoolKind:
		return protoreflect.ValueOf(pick(g, true, false))
	case protoreflect.EnumKind:
		if f.Enum().FullName() == "google.protobuf.NullValue" {
			return protoreflect.ValueOfEnum(0)
		}
		return protoreflect.ValueOfEnum(pick[protoreflect.EnumNumber](g, 0, 1, -1, 77, math.MinInt32))
	case protoreflect.StringKind:
		return protoreflect.ValueOf(g.Text())
	case protoreflect.BytesKind:
		return protoreflect.ValueOf(g.Bytes())
	case protoreflect.FloatKind:
		return protoreflect.ValueOf(float32(pick(g, floats...)))
	case protoreflect.DoubleKind:
		return protoreflect.ValueOf(pick(g, floats...))
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return protoreflect.ValueOf(int32(n))
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return protoreflect.ValueOf(uint32(n))
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return protoreflect.ValueOf(uint64(n))
	default:
		return protoreflect.ValueOf(n)
	}
}

// fillWellKnown fills the types that have a JSON form only for some values, and returns false for other types.
func (g *Generator) fillWellKnown(m protoreflect.Message, depth int) bool {
	field := m.Descriptor().Fields().ByName
	set := func(name protoreflect.Name, v any) { m.Set(field(name), protoreflect.ValueOf(v)) }
	switch strings.TrimPrefix(string(m.Descriptor().FullName()), "google.protobuf.") {
	case "Timestamp":
		set("seconds", pick[int64](g, 0, -1, 1700000000, -62135596800, 253402300799))
		set("nanos", pick[int32](g, 0, 1, 500000000, 999999999))
	case "Duration":
		sign := pick[int32](g, 1, -1)
		set("seconds", int64(sign)*pick[int64](g, 0, 1, 315576000000))
		set("nanos", sign*pick[int32](g, 0, 1, 500000000, 999999999))
	case "FieldMask":
		for range g.rand.IntN(3) {
			m.Mutable(field("paths")).List().Append(protoreflect.ValueOf(pick(g, "leaf", "plain_bool", "child.leaf.text")))
		}
	case "Any":
		packed := g.packed(depth)
		set("type_url", "type.googleapis.com/"+string(proto.MessageName(packed)))
		set("value", Encode(packed))
	case "Value":
		name := pick[protoreflect.Name](g, "null_value", "number_value", "string_value", "bool_value", "struct_value", "list_value")
		if name == "number_value" || depth >= depthMax {
			set("number_value", pick(g, 0, -1.5, 1e21, 1<<53, math.MaxFloat64))
		} else {
			g.set(m, field(name), depth)
		}
	case "Struct", "ListValue":
		g.set(m, m.Descriptor().Fields().Get(0), depth)
	default:
		return false
	}
	return true
}

// packed returns the content of an Any. Its types are the same in [More] and [Less].
func (g *Generator) packed(depth int) proto.Message {
	name := pick[protoreflect.Name](g, "leaf", "struct", "timestamp", "wrapped_int64")
	s := (&Specimen{}).ProtoReflect()
	m := s.NewField(s.Descriptor().Fields().ByName(name)).Message()
	g.fill(m, depth)
	return m.Interface()
}

// Encode returns the deterministic encoding of a message.
func Encode(m proto.Message) []byte {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic(err)
	}
	return data
}
