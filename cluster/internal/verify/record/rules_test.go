package record

import (
	"math"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

func encoded(m proto.Message) CheckedMessage {
	b, _ := proto.Marshal(m)
	return CheckedMessage{m.ProtoReflect().Type(), b}
}

func TestOverflow(t *testing.T) {
	i64, i32, u64 := wrapperspb.Int64, wrapperspb.Int32, wrapperspb.UInt64
	large, medium := int64(6e18), int32(15e8)
	now := time.Date(2030, 1, 1, 0, 0, 0, 123456789, time.UTC)
	earlier := now.Add(-time.Hour)
	stamp := timestamppb.New
	for _, test := range []struct {
		name                   string
		before, request, after proto.Message
		want                   string
	}{
		{"sum", i64(large), i64(5e18), i64(large + 5e18), " + "},
		{"product", i64(large), i64(7), i64(large * 7), " * "},
		{"product with a constant", i64(100), i64(large), i64(100 - large*25), " * 25 overflows"},
		{"exact product with a constant", i64(100), i64(1e18), i64(100 + 5e18), ""},
		{"32 bits", i32(medium), i32(medium), i32(medium + medium), "overflows int32"},
		{"below zero", u64(3), u64(5), u64(math.MaxUint64 - 1), "3 - 5 overflows uint64"},
		{"exact sum", i64(large), i64(1e18), i64(7e18), ""},
		{"widened sum", i32(medium), i32(medium), i64(3e9), ""},
		{"saturated sum", i64(large), i64(large), i64(math.MaxInt64), ""},
		{"decrement that equals a wrapped product", i64(math.MaxInt64), i64(3), i64(math.MaxInt64 - 2), ""},
		{"reset that equals a wrapped sum", u64(math.MaxUint64), u64(3), u64(2), ""},
		{"product of times", i64(earlier.UnixMilli()), i64(now.UnixMilli()), i32(int32(earlier.UnixMilli() * now.UnixMilli())), ""},
		{"sum of times", stamp(earlier), i64(now.UnixNano()), i32(int32(earlier.Unix() + now.UnixNano())), ""},
		{"fraction as an operand", stamp(earlier), i32(medium), i32(int32(earlier.Nanosecond()) * medium), ""},
		{"fraction as a result", i32(1<<16 + 3), i32(1<<16 + 5), &timestamppb.Timestamp{Nanos: 8<<16 + 15}, ""},
		{"time plus a period", i64(now.UnixNano()), i64(8e18), i64(now.UnixNano() + 8e18), " + "},
		{"difference of times", i64(earlier.UnixNano()), i64(now.UnixNano()), i32(int32(now.Sub(earlier))), " - "},
	} {
		got := Overflow([]CheckedMessage{encoded(test.before), encoded(test.request)}, []CheckedMessage{encoded(test.after)}, nil, now)
		if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestNumberFromABucketIsNoOverflow(t *testing.T) {
	inputs := []CheckedMessage{encoded(wrapperspb.UInt64(1)), encoded(wrapperspb.UInt64(3))}
	outputs := []CheckedMessage{encoded(wrapperspb.UInt32(math.MaxUint32 - 1))}
	stored := Numbers{}
	stored.Add(encoded(wrapperspb.UInt32(math.MaxUint32)))
	if got := Overflow(inputs, outputs, stored, time.Time{}); !strings.Contains(got, "1 - 3 overflows uint32") {
		t.Errorf("with another number in a bucket: got %q, want the overflow", got)
	}
	stored.Add(outputs[0])
	if got := Overflow(inputs, outputs, stored, time.Time{}); got != "" {
		t.Errorf("with the number in a bucket: got %q, want no overflow", got)
	}
}

func TestGoroutinesOfOtherCodeAreIgnored(t *testing.T) {
	ctx := t.Context()
	start := make(chan bool)
	started := make(chan bool)
	defer close(start)
	go func() {
		for range start {
			go func() { <-ctx.Done() }()
			started <- true
		}
	}()
	if site := LeakedGoroutine(func() func() { start <- true; <-started; return nil }); site != "" {
		t.Errorf("the handler is blamed for the goroutine at %s", site)
	}
}

func TestLibraryWithTrimmedPaths(t *testing.T) {
	for file, want := range map[string]bool{
		"strings/strings.go": true, "internal/runtime/maps/map.go": true, "vendor/golang.org/x/text/a.go": true,
		"example.com/shop/cart.go": false, "shop/cart.go": false, "corp/prices@v0.0.0/tax.go": false, "./main.go": false,
	} {
		if got := inLibrary(file, "", []*debug.Module{{Path: "shop"}}); got != want {
			t.Errorf("%s: got %t, want %t", file, got, want)
		}
	}
}
