package marshal

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/internal/dev/paired"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// BenchmarkGainOfEncoding changes a number in a state with a map, and encodes the state. BenchmarkGainOfEncoder in package cluster
// measures whole writes to the same states.
func BenchmarkGainOfEncoding(b *testing.B) {
	for _, entries := range []int{0, 20, 200} {
		b.Run(fmt.Sprint("entries=", entries), func(b *testing.B) {
			state := &statepb.Hybrid{Counts: map[string]int64{}}
			for i := range entries {
				state.Counts[fmt.Sprintf("item-%06d", i)] = 1
			}
			calls := 200_000 / (entries + 1)
			var previous []byte
			repeat := func(encode func(proto.Message, []byte) ([]byte, error)) {
				for range calls {
					state.SetNumber(state.GetNumber() + 1)
					encoded, err := encode(state, previous)
					if err != nil {
						b.Fatal(err)
					}
					previous = encoded
				}
			}
			paired.Comparison{
				Own:     func() { repeat(Encode) },
				Library: func() { repeat(func(m proto.Message, _ []byte) ([]byte, error) { return library.Marshal(m) }) },
				Calls:   calls, CPUTime: machine.CPUTime,
			}.Run(b)
		})
	}
}
