// Package allowed has excuses, good and bad ones.
package allowed

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

var hits, misses int

func handle(tx *actors.Tx[*pb.Room]) {
	hits++ //ringmaster:allow a figure for the log, wrong figures do no harm
	//ringmaster:allow it says how long the turn took, and no more
	_ = time.Now()
	count()
	helper() //ringmaster:allow the helper counts
	hits++   //ringmaster:allowed is another word // want `a change of hits`
	hits++   /*ringmaster:allow not this way*/ // want `a change of hits`
	hits++   //ringmaster:allow // want `a change of hits` `//ringmaster:allow needs a reason: explain why this line is allowed \(docs/guides/turn-rules.md#suppressions\)`

	tx.State.Posts++ //ringmaster:allow it need not // want `//ringmaster:allow is not needed here; remove it`
	misses++         //ringmaster:allow it is excused for its own line only
	misses++         // want `a change of misses`
}

// What is excused where it is done needs no excuse where it is called.
func count() {
	misses++ //ringmaster:allow a figure for the log
}

func helper() { hits++ }
