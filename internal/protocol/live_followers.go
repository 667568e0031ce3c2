package protocol

import "sync/atomic"

// LiveQueries counts the live queries that the nodes of this process serve. It is global because the
// garbage collector, which is tuned by it, is global too.
var LiveQueries atomic.Int64
