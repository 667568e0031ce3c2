package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages"
)

// RandomCalls is a workload of small random requests to random actors of every behavior. Unlike
// [Explore], it ignores what they do.
func RandomCalls(c *Client) {
	var open [][]*actors.Method
	for _, b := range c.env.cfg.Behaviors {
		if methods := openMethods(b); len(methods) > 0 {
			open = append(open, methods)
		}
	}
	for len(open) > 0 && c.Running() {
		methods := open[c.choices.IntN(len(open))]
		m := methods[c.choices.IntN(len(methods))]
		actor := c.Pick(m.Kind, c.env.cfg.Actors)
		request := c.env.randomMessage(c.choices, m.Request)
		// The history records the outcome.
		_, _ = c.Invoke(c.Context(), actors.Invocation{Actor: actor, Method: m.Name, Payload: request, Query: m.Query})
		c.Think()
	}
}

// openMethods returns the methods that clients may call.
func openMethods(b *actors.Behavior) []*actors.Method {
	return slices.DeleteFunc(slices.Clone(b.Methods()), func(m *actors.Method) bool { return m.Internal || rundebug.IsOptional(b, m) })
}

// Think waits as long as a client does between two operations: usually some dozen
// milliseconds, sometimes not at all.
func (c *Client) Think() {
	if c.rng.IntN(4) > 0 {
		c.Sleep(time.Duration(c.rng.ExpFloat64() * float64(80*time.Millisecond)))
	}
}

// actorPool has the actors of one kind in use. An actor with enough operations is replaced
// by a new one.
type actorPool struct {
	generation []int
	uses       []int
}

// Pick chooses one of n actors of a kind, those of a backup first.
func (c *Client) Pick(kind string, n int) actors.ActorID {
	k := c.env.keys[kind]
	if k == nil {
		k = &actorPool{}
		c.env.keys[kind] = k
	}
	for len(k.uses) < n {
		k.uses = append(k.uses, 0)
		k.generation = append(k.generation, 0)
	}
	i := c.choices.IntN(n)
	if k.uses[i] >= c.env.cfg.OpsMax {
		k.uses[i] = 0
		k.generation[i]++
	}
	k.uses[i]++
	if there := c.env.restoredKeys[kind]; k.generation[i] == 0 && i < len(there) {
		return actors.ActorID{Kind: kind, Key: there[i]}
	} else if k.generation[i] == 0 {
		return actors.ActorID{Kind: kind, Key: fmt.Sprintf("a%d", i)}
	}
	return actors.ActorID{Kind: kind, Key: fmt.Sprintf("a%d.%d", i, k.generation[i])}
}

// randomMessage returns a random request.
func (env *clientEnv) randomMessage(r *rand.Rand, t protoreflect.MessageType) []byte {
	b, err := consistency.RandomMessage(r, t)
	if err != nil {
		env.journal.Violate("random requests can be encoded", "%v", err)
	}
	return b
}

// answered checks that an acknowledgment comes from the one master of its term.
func (env *clientEnv) answered(op *consistency.Op, reply *messages.Reply) {
	if reply.GetReplayed() {
		env.journal.Probe(probeReplayed)
	}
	if op.Attempts > 1 {
		env.journal.Probe("an operation needed several attempts")
	}
	if reply.GetReplayed() || reply.GetMasterNode() == "" || reply.GetTerm() == 0 {
		return
	}
	env.fleet.Ring.Masters.Claim(reply.GetPartition(), reply.GetTerm(), reply.GetMasterNode())
}
