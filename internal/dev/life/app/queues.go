package app

import (
	"errors"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// FloodSize is the number of items in one Flood. After one, an account has too few waiting sends to refuse a second.
const FloodSize = 900

// The methods with which one account fills the queue of another.
var (
	// Flood books "flood" with the job's amount, and sends FloodSize items, numbered from that amount on, to the job's account.
	// They fail there until it has the job's "deposit". It then queues them, and books "item0", "item1", ... with the
	// amount 1. An item whose number is not the balance is repeated or out of order, and also books "misplaced".
	Flood = command("Flood")

	enqueue = internal("Enqueue")
	dequeue = internal("Dequeue")

	// queue has the items in the order of their arrival. Amount is an item's number, and Times the number in its key.
	queue = actors.NewBucket[*pb.Entry]("queue")
)

func accountQueues() []actors.Option {
	return []actors.Option{actors.On(Flood, flood), actors.On(enqueue, onEnqueue), actors.On(dequeue, onDequeue)}
}

func flood(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/flood"+strconv.FormatInt(m.Amount, 10), 0)
	for n := range int64(FloodSize) {
		enqueue.Send(tx, m.Accounts[0], &pb.Job{Id: m.Id, Amount: m.Amount + n})
	}
	return m, nil
}

func onEnqueue(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	if !entries.Has(tx, m.Id+"/deposit") {
		return nil, errors.New("this queue is closed on purpose")
	}
	var arrival int64
	for _, last := range queue.Backward(tx, "", "") {
		arrival = last.Times + 1
		break
	}
	if arrival == 0 {
		dequeue.Send(tx, tx.Actor().Key, &pb.Job{Id: m.Id})
	}
	queue.Put(tx, actors.OrderedKey(uint64(arrival)), &pb.Entry{Amount: m.Amount, Times: arrival})
	return m, nil
}

// onDequeue takes the first item, and continues in another turn if there is a second.
func onDequeue(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	var first string
	var item *pb.Entry
	for key, entry := range queue.All(tx) {
		if item != nil {
			dequeue.Send(tx, tx.Actor().Key, m)
			break
		}
		first, item = key, entry
	}
	queue.Delete(tx, first)
	if item.Amount != tx.State.Balance {
		book(tx, m.Id+"/misplaced", 0)
	}
	book(tx, m.Id+"/item"+strconv.FormatInt(item.Amount, 10), 1)
	return m, nil
}
