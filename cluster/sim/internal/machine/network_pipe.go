package machine

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/messages"
)

// Resolver returns the address resolver of one life of a node, through which protoactor
// reaches other nodes.
func (n *Network) Resolver(from int, boot uint64) actor.AddressResolver {
	var pipes []actor.Process
	return func(pid *actor.PID) (actor.Process, bool) {
		to := slices.IndexFunc(n.nodes, func(other *Host) bool { return other.ID == pid.Address })
		if to < 0 || to == from {
			return nil, false
		}
		for len(pipes) <= to {
			pipes = append(pipes, &pipe{net: n, from: from, boot: boot, to: len(pipes)})
		}
		return pipes[to], true
	}
}

// pipe is the sending end of a link in one life of a node.
type pipe struct {
	net      *Network
	from, to int
	boot     uint64
}

var _ actor.Process = (*pipe)(nil)

// SendUserMessage encodes the message at once and sends it over the network.
func (p *pipe) SendUserMessage(pid *actor.PID, message any) {
	if p.net.nodes[p.from].Boot != p.boot {
		return
	}
	_, body, _ := actor.UnwrapEnvelope(message)
	p.net.nodes[p.from].sending(body)
	b, err := encodeEnvelope(pid.Id, message)
	if err != nil {
		p.net.journal.Violate("message between nodes", "%v", err)
		return
	}
	if p.net.nodes[p.to].ID != pid.Address {
		return // another node has this address by now
	}
	p.net.send(p.from, p.to, b, once(body))
}

// once reports whether a message is never duplicated. Links do not repeat messages, and a
// refused call depends on that: "refused" means that the call did not run, which holds only
// for a single copy. All other messages must tolerate repetition.
func once(body any) bool {
	switch body.(type) {
	case *messages.Call, *messages.Reply:
		return true
	default:
		return false
	}
}

// SendSystemMessage drops the message: no node stops or watches the actors of another.
func (*pipe) SendSystemMessage(*actor.PID, any) {}

// Stop does nothing, like SendSystemMessage.
func (*pipe) Stop(*actor.PID) {}
