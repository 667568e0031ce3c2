package coordinator

import (
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
)

// Name returns the name of a partition's coordinator, the same on every node.
func Name(partition uint64) string { return "coordinator/" + strconv.FormatUint(partition, 10) }

// ReplicaName returns the name of a group's replica, which receives requests as *call.Request
// when this node is the master.
func ReplicaName(group uint64) string { return "replica/" + strconv.FormatUint(group, 10) }

// CallsName is the inbox for requests that another node forwards. It takes
// *messages.Call, passes it to this node's replica of the partition, and answers the
// sender with a *messages.Reply of the same ID.
const CallsName = "calls"

// Config describes one coordinator.
type Config struct {
	Partition uint64
	// Self is this node's ID, the address of its actor system.
	Self string
	// ClientID is the session in which the coordinator numbers requests that arrive
	// without a number. It must be new for every call of Props or Producer, so that no
	// number is used twice. Later incarnations of the actor derive their sessions from
	// it.
	ClientID [16]byte
	Limits   Limits
	// Names returns the human-readable name of a node; nil shows IDs.
	Names func(node string) string
	// Missing returns the names of unreachable nodes that hold a replica of the
	// partition, for the message of CODE_UNAVAILABLE. nil: not known.
	Missing func(partition uint64) []string
	// GroupOf returns the group whose replica on this node has the partition. nil: the
	// partition is its own group.
	GroupOf func(partition uint64) uint64
	// RoundTrip returns the round trip to another node; 0 or nil: it is near.
	RoundTrip func(node string) time.Duration
	// Idle is set while the coordinator has no requests and needs no ticks. It then gets the
	// time from Tick with its next message. Both are used on the loop, and may be nil.
	Idle *bool
	Tick func() *call.Tick
	// Windows is shared by the coordinators of a node. If it is nil, the coordinator has its own.
	Windows *Windows
	// Faults may be nil.
	Faults fault.Points
	// Observe receives the coordinator's events, in its mailbox. It must not block. It
	// may be nil.
	Observe func(Event)
	// Tracer records traced requests; nil: none are.
	Tracer actors.Tracer
}

// Limits bound a coordinator's memory and waits. Zero fields mean the defaults.
type Limits struct {
	// MaxHeld is the number of requests that may wait while their partition has no master; further ones are rejected with
	// CODE_OVERLOADED. The default of 4096 lasts for the 1.5 s of HoldFor at 2,700 requests per second. Requests that were
	// already on their way to the lost master may exceed this limit; MaxInFlight bounds them.
	MaxHeld int
	// MaxHeldBytes bounds the keys and payloads of these requests. Default: 16 MiB.
	MaxHeldBytes int
	// HoldFor is how long a request that certainly did not run waits for a master before it is answered with CODE_UNAVAILABLE.
	// The default of 1.5 s is longer than an election timeout, and still gives the caller an answer within 2 s. If the replicas
	// are far apart, the wait grows by the round trips of an election.
	HoldFor time.Duration
	// HoldBriefly is the same limit for a caller that can try another node instead. Default: 500 ms.
	HoldBriefly time.Duration
	// MaxInFlight bounds the requests in flight at other nodes, and separately those at
	// this node's replica. A transaction that has begun may exceed it. Default: 16384.
	MaxInFlight int
	// MaxNumbered limits how many later commands may start while an earlier one is unanswered. It applies to commands without a
	// request ID, which the coordinator numbers so that it can retry them. The partition must keep the replies of all those
	// later commands. Default: 4096.
	MaxNumbered int
	// Timeout is the deadline of requests that set none. Default: 5 s.
	Timeout time.Duration
	// TimeoutMax is the longest timeout that a request can set. The coordinator retries a request until its timeout, and the
	// partition must still recognize the last retry. So it must stay far below replica.Limits.SessionTTL. Default: 5 min.
	TimeoutMax time.Duration
}

func (l Limits) withDefaults() Limits {
	orInt(&l.MaxHeld, 4096)
	orInt(&l.MaxHeldBytes, 16<<20)
	orInt(&l.MaxInFlight, 16384)
	orInt(&l.MaxNumbered, 4096)
	if l.HoldFor <= 0 {
		l.HoldFor = 1500 * time.Millisecond
	}
	if l.HoldBriefly <= 0 {
		l.HoldBriefly = 500 * time.Millisecond
	}
	if l.Timeout <= 0 {
		l.Timeout = 5 * time.Second
	}
	if l.TimeoutMax <= 0 {
		l.TimeoutMax = 5 * time.Minute
	}
	return l
}

func orInt(n *int, def int) {
	if *n <= 0 {
		*n = def
	}
}

// Props describes the coordinator as an actor. The node adds the dispatcher and other
// options, and sends a call.Tick right after the spawn: the coordinator queues every
// request until it knows the time.
//
// It handles *call.Request, *messages.Reply (from another node's CallsName),
// *call.MasterChanged, *call.PeerChanged, *call.TableChanged and *call.Tick. Stop it with
// Poison, so that the requests in its mailbox are answered.
func Props(cfg Config, opts ...actor.PropsOption) *actor.Props {
	return actor.PropsFromProducer(Producer(cfg), opts...)
}
