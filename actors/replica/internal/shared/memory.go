package shared

// activationOverhead is about what an active actor costs beside its state, in bytes, including
// the garbage collector's headroom.
const activationOverhead = 3 << 10

// stateCopies is the memory of a state in multiples of its encoded size. The state is kept encoded,
// and decoded at about twice that size.
const stateCopies = 3

// ActivationBytes estimates the memory of an active actor from its encoded state.
func ActivationBytes(state []byte) int { return activationOverhead + stateCopies*len(state) }

// Within returns the part of a limit in bytes that the node can afford now; see Config.MemoryShare.
func (n *Node) Within(limit int) int {
	if n.Cfg.MemoryShare == nil {
		return limit
	}
	return int(float64(limit) * n.Cfg.MemoryShare())
}

// PerGroup returns one replica's equal part of a node's limit in bytes.
func (n *Node) PerGroup(limit int) int { return n.Within(limit) / max(n.Groups, 1) }

// Usage is one replica's part of a total of its node, in bytes.
type Usage struct{ bytes int }

// Set changes the part, and the total with it.
func (u *Usage) Set(total *int, bytes int) {
	*total += bytes - u.bytes
	u.bytes = bytes
}

// Excessive reports whether the total is above a limit, and this replica has at least the mean. So a lone busy
// group may use the whole limit, and a small group never pays for the other groups.
func (u *Usage) Excessive(n *Node, total, limit int) bool {
	return total > n.Within(limit) && u.bytes*max(n.Groups, 1) >= total
}
