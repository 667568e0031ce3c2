package h2

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/net/http2/hpack"
	"pgregory.net/rapid"
)

func TestClientsDecodeEveryBlock(t *testing.T) {
	field := rapid.Custom(func(t *rapid.T) hpack.HeaderField {
		return hpack.HeaderField{
			Name:  "h" + strconv.Itoa(rapid.IntRange(0, 150).Draw(t, "name")),
			Value: strings.Repeat("v", rapid.SampledFrom([]int{0, 1, 126, 127, 128, 255, 5000}).Draw(t, "length")),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		e := newEncoder()
		client := hpack.NewDecoder(headerTableBytes, nil)
		for range 20 {
			if rapid.IntRange(0, 9).Draw(t, "resizes") == 9 {
				limit := rapid.SampledFrom([]uint32{0, 31, 100, headerTableBytes, 1 << 16}).Draw(t, "limit")
				e.resize(limit)
				client.SetAllowedMaxDynamicTableSize(limit)
			}
			want := rapid.SliceOf(field).Draw(t, "fields")
			if got, err := client.DecodeFull(e.appendBlock(nil, want)); err != nil || !slices.Equal(got, want) {
				t.Fatalf("got %.200v, %v", got, err)
			}
		}
	})
}

func TestRepeatedHeaderTakesOneByte(t *testing.T) {
	e := newEncoder()
	constant := []hpack.HeaderField{{Name: "content-type", Value: "application/grpc"}}
	e.appendBlock(nil, constant)
	for i := range 1000 {
		e.appendBlock(nil, []hpack.HeaderField{{Name: "actor-index", Value: strconv.Itoa(i)}})
	}
	if got := e.appendBlock(nil, constant); len(got) != 1 {
		t.Errorf("got %q", got)
	}
}
