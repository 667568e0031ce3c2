package journal

import (
	"iter"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// signals has the signals that no step has received, by name and then in the order of their arrival.
var signals = actors.NewBucket[*runpb.Signal](protocol.SignalsBucket)

// Queued is a signal that no step has received.
type Queued struct {
	*runpb.Signal
	// Number counts the run's signals of all names, in the order of their arrival.
	Number uint64
}

func signalKey(name string, number uint64) string { return name + "/" + actors.OrderedKey(number) }

// isHeld reports whether the signal with this key is for the next run.
func isHeld(state *runpb.Run, key string) bool {
	_, number, _ := strings.Cut(key, "/")
	return state.GetNext() != nil && actors.KeyNumber(number) > state.GetNext().GetAfterSignal()
}

// Enqueue stores a signal until a step receives it. If there is a next run, the signal is for that one.
func Enqueue(tx Tx, s *runpb.Signal) {
	tx.State.SignalsSeen++
	if tx.State.GetNext() == nil {
		tx.State.SignalsQueued++
	}
	signals.Put(tx, signalKey(s.GetName(), tx.State.GetSignalsSeen()), s)
}

// Oldest returns the oldest signal with this name, or nil.
func Oldest(tx Tx, name string) *Queued {
	if tx.State.GetSignalsQueued() > 0 {
		for key, s := range signals.Prefix(tx, name+"/") {
			if isHeld(tx.State, key) {
				break
			}
			return &Queued{s, actors.KeyNumber(key[len(name)+1:])}
		}
	}
	return nil
}

// Dequeue removes a signal.
func Dequeue(tx Tx, q *Queued) {
	tx.State.SignalsQueued--
	signals.Delete(tx, signalKey(q.GetName(), q.Number))
}

// Signals iterates over the signals that no step has received.
func Signals(from actors.Reader) iter.Seq2[string, *runpb.Signal] { return signals.All(from) }
