package programs

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// The producers have the first numbers. The consumers follow, and then the buffer.
const (
	Producers = 40
	Consumers = 40
	// Capacity is the most items that the buffer holds.
	Capacity = 50
)

// boundedBuffer shows back pressure: the buffer asks a producer for an item only when it has a slot for it, and gives each consumer
// one item at a time. Each producer makes the numbers from 1 to size, and the consumers add them up.
var boundedBuffer = Program{
	Name: "buffer", Unit: "items", Scale: Producers, Reports: Consumers,
	Expected: func(size int64) int64 { return Producers * sumTo(size) },
	start:    func(tx turn, size int64) { bufferOpen.Send(tx, peer(tx, Producers+Consumers), &pb.Start{Size: size}) },
	behaviors: func() []*actors.Behavior {
		return []*actors.Behavior{
			actors.Define("buffer",
				actors.On(bufferOpen, open), actors.On(bufferProduced, onProduced), actors.On(bufferConsumed, onConsumed)),
			actors.Define("producer", actors.On(producerProduce, produce)),
			actors.Define("consumer", actors.On(consumerConsume, consume), actors.On(consumerStop, stop)),
		}
	},
}

var (
	bufferOpen      = actors.NewInternalCommand[*pb.Start, *pb.Empty]("buffer", "Open")
	bufferProduced  = actors.NewInternalCommand[*pb.Item, *pb.Empty]("buffer", "Produced")
	bufferConsumed  = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("buffer", "Consumed")
	producerProduce = actors.NewInternalCommand[*pb.Empty, *pb.Item]("producer", "Produce")
	consumerConsume = actors.NewInternalCommand[*pb.Item, *pb.Empty]("consumer", "Consume")
	consumerStop    = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("consumer", "Stop")
)

func open(tx *actors.Tx[*pb.Buffer], m *pb.Start) (*pb.Empty, error) {
	tx.State.Size = m.Size
	for i := range int32(Producers) {
		tx.State.Producers = append(tx.State.Producers, i)
	}
	for i := range int32(Consumers) {
		tx.State.Consumers = append(tx.State.Consumers, Producers+i)
	}
	dispatch(tx)
	return nil, nil
}

func onProduced(tx *actors.Tx[*pb.Buffer], item *pb.Item) (*pb.Empty, error) {
	tx.State.Reserved--
	tx.State.Items = append(tx.State.Items, item.Number)
	if item.Number < tx.State.Size {
		tx.State.Producers = append(tx.State.Producers, numberOf(tx.From()))
	}
	dispatch(tx)
	return nil, nil
}

func onConsumed(tx *actors.Tx[*pb.Buffer], _ *pb.Empty) (*pb.Empty, error) {
	tx.State.Consumers = append(tx.State.Consumers, numberOf(tx.From()))
	dispatch(tx)
	return nil, nil
}

// dispatch gives items to waiting consumers, and free slots to waiting producers. If none is busy then, the run is over.
func dispatch(tx *actors.Tx[*pb.Buffer]) {
	b := tx.State
	for len(b.Items) > 0 && len(b.Consumers) > 0 {
		consumerConsume.Send(tx, peer(tx, b.Consumers[0]), &pb.Item{Number: b.Items[0]}, actors.ReplyTo(bufferConsumed))
		b.Items, b.Consumers = b.Items[1:], b.Consumers[1:]
	}
	for len(b.Producers) > 0 && len(b.Items)+int(b.Reserved) < Capacity {
		producerProduce.Send(tx, peer(tx, b.Producers[0]), &pb.Empty{}, actors.ReplyTo(bufferProduced))
		b.Producers = b.Producers[1:]
		b.Reserved++
	}
	if b.Reserved == 0 && len(b.Consumers) == Consumers {
		for _, consumer := range b.Consumers {
			consumerStop.Send(tx, peer(tx, consumer), &pb.Empty{})
		}
	}
}

func produce(tx *actors.Tx[*pb.Count], _ *pb.Empty) (*pb.Item, error) {
	tx.State.Value++
	return &pb.Item{Number: tx.State.Value}, nil
}

func consume(tx *actors.Tx[*pb.Sum], item *pb.Item) (*pb.Empty, error) {
	tx.State.Value += item.Number
	return nil, nil
}

func stop(tx *actors.Tx[*pb.Sum], _ *pb.Empty) (*pb.Empty, error) {
	report(tx, tx.State.Value)
	return nil, nil
}
