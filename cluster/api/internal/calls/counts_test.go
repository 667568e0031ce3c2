package calls

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// sampleOf samples 256 partitions, which count 1,000 actors per question. Those with a negative size fail.
func sampleOf(size func(partition int) int) *sample {
	return &sample{kind: "order", timeout: time.Second, reader: &directory.Reader{
		Partitions: func() uint32 { return 256 },
		Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
			from, _ := strconv.Atoi(c.GetQuestion().GetList().GetAfter())
			total := size(int(c.GetPartition()))
			to := min(total, from+1000)
			payload, err := proto.Marshal(&messages.ActorList{Count: uint64(to - from), More: to < total, NextAfter: strconv.Itoa(to)})
			if total < 0 || err != nil {
				return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "no majority"}
			}
			return &messages.Reply{Code: messages.Code_CODE_OK, Payload: payload}
		},
	}}
}

func TestCountsReadABoundedSample(t *testing.T) {
	only := func(partition, n int) func(int) int {
		return func(p int) int { return map[int]int{partition: n}[p] }
	}
	for _, c := range []struct {
		name        string
		size        func(partition int) int
		precision   string
		least, most uint64
		readMax     uint64
	}{
		{"none", only(1, 0), apitypes.CountExact, 0, 0, 0},
		{"few", func(p int) int { return p % 3 }, apitypes.CountExact, 256, 256, 256},
		{"one tag, last partition", only(256, 15_000), apitypes.CountExact, 15_000, 15_000, 15_000},
		{"a million", func(p int) int { return 3850 + p%2*110 }, apitypes.CountEstimate, 990_000, 1_010_000, 16_000},
		{"thousands", func(int) int { return 100 }, apitypes.CountEstimate, 25_600, 25_600, 10_400},
		{"one tag, first partition", only(1, 15_000), apitypes.CountMinimum, 15_000, 15_000, 15_000},
		{"thirty million", func(int) int { return 117_000 }, apitypes.CountEstimate, 29_952_000, 29_952_000, 468_000},
		{"a billion", func(int) int { return 4_000_000 }, apitypes.CountMinimum, 1_000_000, 1_004_000, 1_004_000},
	} {
		s := sampleOf(c.size)
		count, precision, err := s.count(t.Context())
		if err != nil || precision != c.precision || count < c.least || count > c.most || s.seen.Load() > c.readMax {
			t.Errorf("%s: count %d (%s) after reading %d actors, error %v", c.name, count, precision, s.seen.Load(), err)
		}
	}
	if count, _, err := sampleOf(only(200, -1)).count(t.Context()); err == nil || !strings.Contains(err.Error(), "no majority") {
		t.Errorf("without a partition: count %d, error %v", count, err)
	}
}
