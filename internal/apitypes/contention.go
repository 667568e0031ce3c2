package apitypes

import (
	"cmp"
	"slices"
)

// ContendedActor has what the locks of an actor have cost in the last 10 to 20 seconds.
type ContendedActor struct {
	// Actor is KIND/KEY.
	Actor string `json:"actor"`
	// Waits counts the requests that waited, and WaitedMillis is the sum of their waits.
	Waits        uint64 `json:"waits"`
	WaitedMillis uint64 `json:"waited_ms"`
	// Conflicts counts the attempts of transactions that ended here, and started again.
	Conflicts uint64 `json:"conflicts"`
}

// contendedMax limits a list of contended actors.
const contendedMax = 10

// MostContended returns the actors of some nodes with the longest waits, in that order. The result is never nil.
func MostContended(views map[string]*Status) []ContendedActor {
	list := []ContendedActor{}
	for _, v := range views {
		list = append(list, v.Contended...)
	}
	slices.SortStableFunc(list, func(a, b ContendedActor) int {
		return cmp.Or(cmp.Compare(b.WaitedMillis, a.WaitedMillis), cmp.Compare(a.Actor, b.Actor))
	})
	return list[:min(len(list), contendedMax)]
}

// TransactionCounts are the counts of a node's masters since the node started.
type TransactionCounts struct {
	// The outcomes count at a transaction's first actor. Committed includes Local, which took one commit.
	Committed  uint64 `json:"committed"`
	Local      uint64 `json:"local"`
	Rejected   uint64 `json:"rejected"`
	Failed     uint64 `json:"failed"`
	Overloaded uint64 `json:"overloaded"`
	// These are as in ContendedActor.
	Waits        uint64 `json:"waits"`
	WaitedMillis uint64 `json:"waited_ms"`
	Conflicts    uint64 `json:"conflicts"`
}
