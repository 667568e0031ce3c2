package protocol

// ManyMembers is the size from which a cluster saves work that grows with the square of its members, at the cost of a short delay. Below it,
// each node can afford to tell all others everything at once.
const ManyMembers = 8
