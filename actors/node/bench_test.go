package node

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// BenchmarkEngine measures the cost per command of three replicas, without links and
// disks: 64 partitions, clients that know the masters, and a fixed number of calls in
// flight.
func BenchmarkEngine(b *testing.B) {
	for _, flying := range []int{64, 256, 1024} {
		b.Run(fmt.Sprintf("inflight=%d", flying), func(b *testing.B) { benchmarkEngine(b, flying) })
	}
}

func benchmarkEngine(b *testing.B, flying int) {
	w := newWorldOf(b, 3, 64, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.ticks(200) // until the masters are balanced
	payload, err := proto.Marshal(&counterpb.AddRequest{Delta: 1})
	if err != nil {
		b.Fatal(err)
	}
	// open has the unanswered numbers of each partition, in order.
	sequences := make([]uint64, 65)
	open := make([][]uint64, 65)
	started, done := 0, 0
	var next func()
	next = func() {
		if started == b.N {
			return
		}
		started++
		key := fmt.Sprintf("k%d", started%10000)
		p := ring.Partition("counter", key, 64)
		sequences[p]++
		open[p] = append(open[p], sequences[p])
		id := &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: sequences[p], LowWater: open[p][0]}
		at := cmp.Or(w.nodes["N1"].node.Route().GetMasters()[p], "N1") // none is known during a transfer
		w.nodes[at].node.Submit(&messages.Call{
			Kind: "counter", Key: key, Method: "Add", Payload: payload, Request: id,
		}, func(r *messages.Reply) {
			if r.GetCode() != messages.Code_CODE_OK {
				b.Errorf("reply %v", r)
			}
			open[p] = slices.DeleteFunc(open[p], func(n uint64) bool { return n == id.GetSequence() })
			done++
			next()
		})
	}
	b.ReportAllocs()
	b.ResetTimer()
	for range flying {
		next()
	}
	for i := 0; done < b.N; i++ {
		w.settleOnce()
		if i%200 == 199 {
			w.ticks(1)
		}
	}
}
