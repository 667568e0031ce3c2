package counter_test

import (
	"context"
	"fmt"
	"hash/crc32"
	"strconv"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/counter"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

const shards = 16

func countView(ctx context.Context, c actors.Client, page, viewID string) error {
	key := fmt.Sprintf("%s:%d", page, crc32.ChecksumIEEE([]byte(viewID))%shards)
	_, err := counter.Add.Call(ctx, c, key, &pb.AddRequest{Delta: 1}, actors.Idempotent(viewID))
	return err
}

func views(ctx context.Context, c actors.Client, page string) (sum int64, err error) {
	for shard := range shards {
		n, err := counter.Get.Call(ctx, c, fmt.Sprintf("%s:%d", page, shard), &pb.GetRequest{})
		if err != nil {
			return 0, err
		}
		sum += n.Value
	}
	return sum, nil
}

// The sharded counter of docs/guides/modeling.md uses all its shards and ignores retries.
func TestShardedCounter(t *testing.T) {
	const distinct = 200
	w := actorstest.New(t, counter.Behavior())
	for i := range 2 * distinct {
		if err := countView(t.Context(), w, "home", strconv.Itoa(i%distinct)); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := views(t.Context(), w, "home"); err != nil || got != distinct {
		t.Errorf("got %d views, %v; want %d", got, err, distinct)
	}
	if got, err := actors.Count(t.Context(), w, "counter", "home:"); err != nil || got != shards {
		t.Errorf("got %d shards, %v; want %d", got, err, shards)
	}
}
