package coordinator

import (
	"slices"

	"github.com/ringmaster/ringmaster/internal/backoff"
)

// Waiting times, in ticks of 50 ms by default.
const (
	// electionWaitTicks is how long a node with a replica waits for that replica to report the master before
	// it probes other nodes. Probes are useless while the election runs.
	electionWaitTicks = 8
	// downTicks is how long the target may be unreachable before another node is probed. It lets
	// a link reconnect first.
	downTicks = 2
	// probeTicks is how long a probe may go unanswered before another node is probed. There is
	// only one probe at a time, so a silent node must not hold it for long.
	probeTicks = 10
	// backoffTicksMax caps the wait after refusals without new information: 1, 2, 4, 4, ...
	// ticks. It is short because it delays the first request after an election.
	backoffTicksMax = 4
)

// route is a coordinator's knowledge of where the master is. It is pure: it sends no
// messages, and its only clock is the number of the tick.
//
// Its information has three sources. A belief comes from a replica or the master itself
// (call.MasterChanged) and has a term; beliefs of lower terms are ignored. A hint comes
// with a refusal. A guess is a node that holds a replica according to the ring's table.
type route struct {
	self string
	// target is the node that requests are sent to; empty: none is known.
	target string
	// via is a node that relays requests to the target while this node cannot reach it;
	// empty: none is known.
	via string
	// believed is the newest belief, empty for no master; term is its term.
	believed string
	term     uint64
	// replicas are the nodes that hold the partition, in the table's order.
	replicas []string
	// down holds the unreachable nodes; nil until there is one. Looked up, never iterated.
	down map[string]bool
	// refused are the nodes that refused since the last back-off or belief.
	refused []string
	// misses counts successive refusals without new information.
	misses uint
	// tryAt is the tick from which another node may be probed.
	tryAt uint64
	// guess counts guesses, to take the nodes in turn.
	guess int
}

func newRoute(self string) route { return route{self: self} }

// open reports whether requests can reach the target.
func (r *route) open() bool { return r.target != "" && (r.reachable(r.target) || r.via != "") }

// nextHop is the node to which requests for the target are sent.
func (r *route) nextHop() string {
	if r.via != "" && !r.reachable(r.target) {
		return r.via
	}
	return r.target
}

// relays reports whether a node has to relay a request to the master, because only the
// link between this node and the master is broken.
func (r *route) relays(node string) bool {
	return r.target != "" && r.target != node && !r.reachable(r.target)
}

func (r *route) reachable(node string) bool { return node == r.self || !r.down[node] }

// believe processes a belief. It reports whether the target changed, or may be tried
// again after a refusal.
func (r *route) believe(node string, term, tick uint64) bool {
	if term < r.term {
		return false
	}
	fresh := term > r.term || node != r.believed
	r.believed, r.term = node, term
	if !fresh && node == r.target {
		return false
	}
	r.refused, r.misses = r.refused[:0], 0
	if node != r.target {
		r.target, r.via = node, ""
	}
	switch {
	case node == "":
		r.wait(tick, electionWaitTicks)
	case !r.reachable(node):
		r.wait(tick, downTicks)
	}
	return true
}

// refuse processes a refusal. It names the master that the node believes in (or none) and
// the node's term (or 0).
func (r *route) refuse(from, hint string, term, tick uint64) {
	if !slices.Contains(r.refused, from) {
		r.refused = append(r.refused, from)
	}
	if r.via == from {
		r.via = ""
	}
	if r.target != from && r.open() {
		return // requests go to another node already
	}
	if r.target == from {
		r.target = ""
	}
	outdated := term != 0 && term < r.term
	if hint != "" && !outdated && !slices.Contains(r.refused, hint) {
		if r.reachable(hint) {
			r.target = hint
			return
		}
		if r.target == "" {
			r.target = hint // unreachable, but its name is known
		}
	}
	r.wait(tick, backoff.Delay[uint64](1, backoffTicksMax, r.misses))
	r.misses++
}

// confirmMaster processes an answer by the master, directly or through a relay, in a term (or
// 0). It reports whether the route changed.
func (r *route) confirmMaster(node, master string, term uint64) bool {
	r.misses, r.refused = 0, r.refused[:0]
	if r.open() || (term != 0 && term < r.term) {
		return false
	}
	r.target, r.via = node, ""
	if master != "" && master != node {
		r.target, r.via = master, node
	}
	return true
}

// clearTarget handles a target that cannot take requests for now.
func (r *route) clearTarget(tick uint64) {
	r.target, r.via = "", ""
	r.wait(tick, electionWaitTicks)
}

// peer handles a node that became reachable or unreachable.
func (r *route) peer(node string, up bool, tick uint64) {
	if up {
		delete(r.down, node)
		if node == r.target {
			r.via = ""
		}
		if r.target == "" {
			r.tryAt = tick
		}
		return
	}
	if r.down == nil {
		r.down = map[string]bool{}
	}
	r.down[node] = true
	if node == r.via {
		r.via = ""
	}
	if node == r.target {
		r.wait(tick, downTicks)
	}
}

// setReplicas sets the nodes that hold a replica according to the table.
func (r *route) setReplicas(replicas []string, tick uint64) {
	if slices.Equal(r.replicas, replicas) {
		return
	}
	r.replicas = replicas
	if r.target != "" {
		return
	}
	r.tryAt = tick
	if slices.Contains(replicas, r.self) {
		r.wait(tick, electionWaitTicks)
	}
}

func (r *route) wait(tick, ticks uint64) { r.tryAt = tick + ticks }

// nextProbe selects the node to probe while the target is unreachable: the believed master
// first, then the holders of replicas in turn. Empty: it is too early, or there is none.
func (r *route) nextProbe(tick uint64) string {
	if tick < r.tryAt {
		return ""
	}
	r.refused = r.refused[:0]
	if r.believed != "" && r.reachable(r.believed) && r.misses%2 == 1 {
		return r.believed
	}
	for range r.replicas {
		node := r.replicas[r.guess%len(r.replicas)]
		r.guess++
		if node != r.self && r.reachable(node) {
			return node
		}
	}
	if r.believed != "" && r.reachable(r.believed) {
		return r.believed
	}
	return ""
}
