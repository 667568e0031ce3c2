package bad

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

var (
	total  int
	names  []string
	byName = map[string]int{}
	last   *pb.Room
	ring   [4]int
	hits   atomic.Int64
	raw    int64
	seenBy sync.Map
	tally  counts
)

type counts struct{ n int }

func (c *counts) add(n int) { c.n += n }
func (c counts) sum() int   { return c.n }

func shares(tx *actors.Tx[*pb.Room], m *pb.JoinRequest) (*pb.MembersReply, error) {
	total = 1                  // want `a change of total in a turn: the change is not replicated, .*; keep it in tx.State or in a bucket; for a cache, use actors.NewDerived \(.*#shared-variables\)`
	total++                    // want `a change of total in a turn`
	total += 2                 // want `a change of total in a turn`
	names = append(names, "x") // want `a change of names in a turn`
	names[0] = "y"             // want `a change of names in a turn`
	byName["x"]++              // want `a change of byName in a turn`
	delete(byName, "x")        // want `a change of byName in a turn`
	clear(byName)              // want `a change of byName in a turn`
	copy(names, names[1:])     // want `a change of names in a turn`
	last = tx.State            // want `a change of last in a turn`
	last.Posts = 1             // want `a change of last in a turn`
	ring[1] = 2                // want `a change of ring in a turn`
	p := &total
	*p = 3 // want `a change of total in a turn`
	index := byName
	index["z"] = 1           // want `a change of byName in a turn`
	slices.Sort(names)       // want `a change of names by slices.Sort in a turn`
	hits.Add(1)              // want `a change of hits by atomic.Int64.Add in a turn`
	atomic.AddInt64(&raw, 1) // want `a change of raw by atomic.AddInt64 in a turn`
	seenBy.Store("x", 1)     // want `a change of seenBy by sync.Map.Store in a turn`
	tally.add(1)             // want `a change of tally through counts.add \(at shared.go:\d+\) in a turn`
	for total = range 3 {    // want `a change of total in a turn`
	}
	func() { total = tally.sum() }() // want `a change of total in a turn`
	return nil, nil
}

var _ = actors.On(Join, shares)

// What is around a handler outlives its turns, too.
func captures() *actors.Behavior {
	count, cache := 0, map[string]int{}
	return actors.Define("room", actors.On(Join, func(tx *actors.Tx[*pb.Room], m *pb.JoinRequest) (*pb.MembersReply, error) {
		count++           // want `a change of count in a turn`
		cache[m.Member]++ // want `a change of cache in a turn`
		return nil, nil
	}))
}

type service struct {
	n     int
	cache map[string]int
}

func (s *service) Behavior() *actors.Behavior {
	return actors.Define("room", actors.On(Leave, s.leave))
}

func (s *service) leave(tx *actors.Tx[*pb.Room], m *pb.LeaveRequest) (*pb.MembersReply, error) {
	s.n++               // want `a change of s in a turn`
	s.cache[m.Member]++ // want `a change of s in a turn`
	return nil, nil
}
