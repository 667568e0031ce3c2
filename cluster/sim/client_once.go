package sim

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Attempt is the result of one call to one node.
type Attempt struct {
	// Code is the node's answer; CODE_UNSPECIFIED: it timed out.
	Code messages.Code
	// Message is the error text, Missing the unreachable nodes that it names.
	Message string
	Missing []string
	Took    time.Duration
}

// Once sends one query to one node without retries. It is not part of the history: it shows
// how nodes refuse requests.
func (c *Client) Once(node int, id actors.ActorID, method string, request proto.Message, limit time.Duration) Attempt {
	payload, err := proto.Marshal(request)
	if err != nil {
		c.w.violate("message of a client", "%v", err)
		return Attempt{}
	}
	began := c.w.now
	c.request, c.inFlight, c.answers = &messages.Call{
		Kind: id.Kind, Key: id.Key, Method: method, Payload: payload, Query: true, TimeoutMs: uint32(limit.Milliseconds()),
	}, nil, nil
	defer func() { c.request, c.inFlight, c.answers = nil, nil, nil }()
	c.send(node)
	for len(c.answers) == 0 {
		left := limit - time.Duration(c.w.now-began)
		if left <= 0 || !c.p.await(left) {
			return Attempt{Took: time.Duration(c.w.now - began)}
		}
	}
	reply := c.answers[0]
	return Attempt{Code: reply.GetCode(), Message: reply.GetMessage(), Missing: reply.GetMissing(), Took: time.Duration(c.w.now - began)}
}

// KeyIn returns a key whose actor belongs to a partition.
func (w *World) KeyIn(kind string, partition uint64) string { return w.keyIn("in", kind, partition) }

func (w *World) keyIn(prefix, kind string, partition uint64) string {
	for i := 0; ; i++ {
		if key := fmt.Sprintf("%s%d.%d", prefix, partition, i); ring.Partition(kind, key, uint32(w.cfg.Partitions)) == partition {
			return key
		}
	}
}

// Holders returns the nodes that have a replica of a partition, according to the ring's
// table.
func (w *World) Holders(partition uint64) []int {
	var list []int
	if w.ring.table == nil {
		return nil
	}
	for _, r := range w.ring.table.GetAssignments()[partition].GetReplicas() {
		if h := w.byID(r.GetNodeId()); h != nil {
			list = append(list, h.index)
		}
	}
	return list
}
