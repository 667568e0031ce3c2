package marshal

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
)

// BenchmarkEncode changes a state and encodes it, with this package and with the library.
func BenchmarkEncode(b *testing.B) {
	counts, items, list := map[string]int64{}, map[int64]*statepb.Item{}, []*statepb.Item{}
	for i := range int64(200) {
		item := &statepb.Item{Name: fmt.Sprintf("item-%06d", i), Count: 1, Price: 100 * i}
		counts[item.Name], items[i] = 1, item
		list = append(list, item)
	}
	small := &statepb.Item{}
	ascii := &statepb.Item{Name: strings.Repeat("a", 64<<10)}
	greek := &statepb.Item{Name: strings.Repeat("α", 32<<10)}
	for _, c := range []struct {
		name   string
		state  proto.Message
		change func(n int)
	}{
		{"counter", small, func(int) { small.Count++ }},
		{"string-to-int", &statepb.Inventory{CountsByName: counts}, func(int) { counts["item-000100"]++ }},
		{"replaced-key", &statepb.Inventory{CountsByName: counts}, func(n int) {
			delete(counts, list[(n+1)%200].GetName())
			counts[list[n%200].GetName()] = 1
		}},
		{"int-to-message", &statepb.Inventory{ItemsById: items}, func(int) { items[100].Count++ }},
		{"list", &statepb.Inventory{Items: list}, func(int) { list[100].Count++ }},
		{"64KiB-ascii", ascii, func(int) { ascii.Count++ }},
		{"64KiB-greek", greek, func(int) { greek.Count++ }},
		{"64KiB-unchanged", ascii, func(int) {}},
	} {
		run := func(name string, encode func(proto.Message, []byte) ([]byte, error)) {
			b.Run(c.name+"/"+name, func(b *testing.B) {
				b.ReportAllocs()
				var previous []byte
				var err error
				for n := 0; b.Loop(); n++ {
					c.change(n)
					previous, err = encode(c.state, previous)
					if err != nil {
						b.Fatal(err)
					}
				}
			})
		}
		run("library", func(m proto.Message, _ []byte) ([]byte, error) { return library.Marshal(m) })
		run("own", Encode)
	}
}
