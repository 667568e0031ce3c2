package protocol

// This file divides a pool among users that may hold their parts for a long time, such as the
// names of tasks. No part can be taken back, so the pool keeps a reserve for users that come later.

// WithinFairShare reports whether a user may take more of a pool. The user holds own, and all users together
// hold total. A limit of 0 means none.
//
// Three quarters of the pool are open to all users. Of the last quarter, each gets at most a third of what the
// other users have left. The last sixteenth is only for users that hold nothing.
func WithinFairShare(own, total, limit int) bool {
	switch free := limit - total; {
	case limit == 0, free > limit/4:
		return true
	case own == 0:
		return free > 0
	default:
		return free > limit/16 && own < free/2
	}
}
