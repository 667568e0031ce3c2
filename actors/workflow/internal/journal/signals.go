package journal

import (
	"iter"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// signals has the signals that no step has received, by name and then in the order of their arrival.
var signals = actors.NewBucket[*runpb.Signal]("signals")

// Enqueue stores a signal until a step receives it.
func Enqueue(tx Tx, s *runpb.Signal) {
	tx.State.SignalsSeen++
	tx.State.SignalsQueued++
	signals.Put(tx, s.GetName()+"/"+actors.OrderedKey(tx.State.GetSignalsSeen()), s)
}

// Oldest returns the oldest signal with this name and its key, or nil.
func Oldest(tx Tx, name string) (key string, s *runpb.Signal) {
	if tx.State.GetSignalsQueued() > 0 {
		for key, s = range signals.Prefix(tx, name+"/") {
			break
		}
	}
	return key, s
}

// Dequeue removes the signal with a key from [Oldest].
func Dequeue(tx Tx, key string) {
	tx.State.SignalsQueued--
	signals.Delete(tx, key)
}

// Queued iterates over the signals that no step has received.
func Queued(from actors.Reader) iter.Seq2[string, *runpb.Signal] { return signals.All(from) }
