package protocol

// WithinFairShare reports whether a user may take more of a pool. The user holds own, and all users together
// hold total. A limit of 0 means no limit.
//
// Users, such as the names of tasks, may hold their parts for a long time. No part can be taken back, so the
// pool keeps a reserve for users that come later.
//
// Three quarters of the pool are open to all users. Of the last quarter, each user gets at most a third
// of what the other users have left. The last sixteenth is only for users that hold nothing.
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
