package sim

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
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
		c.env.journal.Violate("message of a client", "%v", err)
		return Attempt{}
	}
	began := c.env.scheduler.Now()
	c.request = &messages.Call{
		Kind: id.Kind, Key: id.Key, Method: method, Payload: payload, Query: true, TimeoutMs: uint32(limit.Milliseconds()),
	}
	c.inFlight, c.answers = nil, nil
	defer func() { c.request, c.inFlight, c.answers = nil, nil, nil }()
	c.send(node)
	for len(c.answers) == 0 {
		left := limit - time.Duration(c.env.scheduler.Now()-began)
		if left <= 0 || !c.p.Await(left) {
			return Attempt{Took: time.Duration(c.env.scheduler.Now() - began)}
		}
	}
	reply := c.answers[0]
	return Attempt{
		Code: reply.GetCode(), Message: reply.GetMessage(), Missing: reply.GetMissing(), Took: time.Duration(c.env.scheduler.Now() - began),
	}
}
