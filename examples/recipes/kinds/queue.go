package kinds

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// The contract of a queue. Its key is any name.
var (
	Push = actors.NewCommand[*pb.Item, *pb.Empty]("queue", "Push")
	Take = actors.NewCommand[*pb.Empty, *pb.TakeReply]("queue", "Take")
)

var items = actors.NewBucket[*pb.Item]("items")

const (
	// itemMax is the size of the longest item, in bytes.
	itemMax = 1000
	// lengthMax keeps a queue without consumers from filling the disk.
	lengthMax = 10_000
)

// Queue is the behavior of queues. Items leave by their priority, and then in the order of their arrival.
func Queue() *actors.Behavior {
	return actors.Define("queue", actors.On(Push, push), actors.On(Take, take))
}

func push(tx *actors.Tx[*pb.Queue], item *pb.Item) (*pb.Empty, error) {
	if item.Text == "" || len(item.Text) > itemMax {
		return nil, actors.Reject("bad_item", "an item has 1 to %d bytes, not %d", itemMax, len(item.Text))
	}
	if tx.State.Length >= lengthMax {
		return nil, actors.Reject("full", "a queue holds at most %d items", lengthMax)
	}
	tx.State.Pushed++
	tx.State.Length++
	items.Put(tx, actors.OrderedKey(uint64(item.Priority))+actors.OrderedKey(tx.State.Pushed), item)
	return nil, nil
}

func take(tx *actors.Tx[*pb.Queue], _ *pb.Empty) (*pb.TakeReply, error) {
	for key, item := range items.All(tx) {
		items.Delete(tx, key)
		tx.State.Length--
		return &pb.TakeReply{Item: item}, nil
	}
	return &pb.TakeReply{}, nil
}
