package record

import (
	"cmp"
	"fmt"
	"math"
	"math/big"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"
)

// CheckedMessage is an encoded message with its type.
type CheckedMessage struct {
	Type    protoreflect.MessageType
	Encoded []byte
}

// integer is the value of an integer field.
type integer struct {
	field protoreflect.FieldDescriptor
	// bits is the value in two's complement.
	bits   uint64
	signed bool
	mask   uint64
}

func (n integer) exact() *big.Int {
	if n.signed {
		return big.NewInt(int64(n.bits))
	}
	return new(big.Int).SetUint64(n.bits)
}

const (
	// nearby is the distance within which two numbers may be related by a small constant.
	nearby = 1 << 16
	// operandsMax limits the numbers of one message that are combined.
	operandsMax = 32
)

// near reports whether n is close to x or -x.
func (n integer) near(x *big.Int) bool {
	d := n.exact()
	return d.Sub(d.Abs(d), new(big.Int).Abs(x)).CmpAbs(big.NewInt(nearby)) < 0
}

// timeSpan is the distance from the present within which a number may be a point in time.
const timeSpan = 2 * 365 * 24 * time.Hour

// isTime reports whether n is probably a point in time, in seconds, milliseconds, microseconds or nanoseconds.
func (n integer) isTime(now time.Time) bool {
	if n.field.FullName() == "google.protobuf.Timestamp.seconds" {
		return true
	}
	return slices.ContainsFunc([]int64{1e9, 1e6, 1e3, 1}, func(unit int64) bool {
		return now.Add(-timeSpan).UnixNano()/unit <= int64(n.bits) && int64(n.bits) <= now.Add(timeSpan).UnixNano()/unit
	})
}

// isFraction reports whether n is the fraction of a second in a Timestamp or Duration. Programs don't calculate with those, and
// they look random.
func (n integer) isFraction() bool {
	return n.field.Name() == "nanos" && n.field.ParentFile().Package() == "google.protobuf"
}

// Numbers is a set of integers, in two's complement.
type Numbers map[uint64]struct{}

// Add adds the integers of a message.
func (s Numbers) Add(m CheckedMessage) {
	for _, n := range m.integers() {
		s[n.bits] = struct{}{}
	}
}

// Overflow describes a number in a turn's outputs that is the wrapped sum, difference or
// product of two numbers in its inputs; "" if there is none. To rule out coincidences, it
// ignores results that are small, close to an input, or the exact result of another operation.
// It also ignores what makes no sense for points in time, of which a state may have many.
// The last input is the request, and now the time of the turn. copied has the numbers that the turn may have read elsewhere.
func Overflow(inputs, outputs []CheckedMessage, copied Numbers, now time.Time) string {
	var results, all, operands, request []integer
	for _, m := range outputs {
		results = append(results, m.integers()...)
	}
	results = slices.DeleteFunc(results, func(n integer) bool {
		_, isCopy := copied[n.bits]
		return n.bits < nearby || (n.signed && -n.bits < nearby) || n.isFraction() || isCopy
	})
	if len(results) == 0 {
		return ""
	}
	for _, m := range inputs {
		list := m.integers()
		all = append(all, list...)
		list = slices.DeleteFunc(list, integer.isFraction)
		request = list[:min(len(list), operandsMax)]
		operands = append(operands, request...)
	}
	for _, r := range results {
		if slices.ContainsFunc(all, func(n integer) bool { return n.bits == r.bits }) {
			continue
		}
		text, exact := r.wrapped(operands, now)
		if text == "" && !exact {
			text = r.scaled(request, operands)
		}
		if text != "" && !slices.ContainsFunc(all, func(n integer) bool { return r.near(n.exact()) }) {
			return text
		}
	}
	return ""
}

// wrapped describes an operation that gives n only because it overflows. isExact is set if another one gives it without.
func (n integer) wrapped(operands []integer, now time.Time) (text string, isExact bool) {
	const sum, product = 0, 2
	exact := []func(z, x, y *big.Int) *big.Int{(*big.Int).Add, (*big.Int).Sub, (*big.Int).Mul}
	for _, x := range operands {
		for _, y := range operands {
			for op, bits := range [...]uint64{x.bits + y.bits, x.bits - y.bits, x.bits * y.bits} {
				switch {
				case (bits^n.bits)&n.mask != 0:
				case exact[op](new(big.Int), x.exact(), y.exact()).Cmp(n.exact()) == 0:
					return "", true
				case op == product && (x.isTime(now) || y.isTime(now)):
				case op == sum && x.isTime(now) && y.isTime(now):
				case text == "":
					text = fmt.Sprintf("%s is %v, because %v %c %v overflows %s",
						n.field.FullName(), n.exact(), x.exact(), "+-*"[op], y.exact(), n.field.Kind())
				}
			}
		}
	}
	return text, false
}

// scaled describes how n follows from the wrapped product of a request's number and a constant, such as a price.
func (n integer) scaled(request, operands []integer) string {
	const constantMax, factorBitsMin, roundBits = 1024, 54, 1<<32 - 1
	for _, x := range request {
		// Multiples of a round number, or of its neighbor, would match by chance.
		if n.mask != math.MaxUint64 || x.exact().BitLen() < factorBitsMin || (x.bits+nearby)&roundBits < 2*nearby {
			continue
		}
		for _, y := range append([]integer{{}}, operands...) {
			for c := int64(-constantMax); c <= constantMax; c++ {
				if y.bits+x.bits*uint64(c) != n.bits {
					continue
				}
				exact := big.NewInt(c)
				if exact.Add(exact.Mul(exact, x.exact()), y.exact()).Cmp(n.exact()) == 0 {
					return ""
				}
				return fmt.Sprintf("%s is %v, because %v * %d overflows %s",
					n.field.FullName(), n.exact(), x.exact(), max(c, -c), n.field.Kind())
			}
		}
	}
	return ""
}

// integers returns the integers of a message, in a fixed order.
func (m CheckedMessage) integers() []integer {
	decoded := m.Type.New()
	if proto.Unmarshal(m.Encoded, decoded.Interface()) != nil {
		return nil
	}
	list := appendIntegers(nil, nil, protoreflect.ValueOfMessage(decoded))
	slices.SortFunc(list, func(a, b integer) int {
		return cmp.Or(cmp.Compare(b.bits, a.bits), cmp.Compare(a.field.FullName(), b.field.FullName()))
	})
	return list
}

func appendIntegers(list []integer, f protoreflect.FieldDescriptor, value protoreflect.Value) []integer {
	switch v := value.Interface().(type) {
	case protoreflect.Message:
		if v.Descriptor().ParentFile().Package() == "ringmaster.workflow" {
			return appendOfRun(list, v)
		}
		for f, value := range v.Range {
			list = appendIntegers(list, f, value)
		}
	case protoreflect.List:
		for i := range v.Len() {
			list = appendIntegers(list, f, v.Get(i))
		}
	case protoreflect.Map:
		for _, value := range v.Range {
			list = appendIntegers(list, f.MapValue(), value)
		}
	case int32:
		list = append(list, integer{f, uint64(v), true, 1<<32 - 1})
	case int64:
		list = append(list, integer{f, uint64(v), true, 1<<64 - 1})
	case uint32:
		list = append(list, integer{f, uint64(v), false, 1<<32 - 1})
	case uint64:
		list = append(list, integer{f, v, false, 1<<64 - 1})
	}
	return list
}

// appendOfRun appends the integers of the program's messages within a message of the workflow
// library. The library's own times and counters could only match by chance.
func appendOfRun(list []integer, m protoreflect.Message) []integer {
	for f, value := range m.Range {
		if f.Message() == nil || f.IsList() {
			continue
		}
		if packed, ok := value.Message().Interface().(*anypb.Any); ok {
			if own, err := packed.UnmarshalNew(); err == nil {
				list = appendIntegers(list, nil, protoreflect.ValueOfMessage(own.ProtoReflect()))
			}
		} else if f.Message().ParentFile() == m.Descriptor().ParentFile() {
			list = appendOfRun(list, value.Message())
		}
	}
	return list
}
