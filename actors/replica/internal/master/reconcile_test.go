package master

import (
	"strconv"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

func TestUnfinishedSweepIsReported(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	for i := range 2 * reconcileOpenMax {
		r.do(strconv.Itoa(i), "subscribe")
	}
	r.flush()
	table := proto.CloneOf(r.env.Table())
	table.Recovered = 7
	r.setTable(table)
	var reports uint64
	for range 100 {
		r.ticks(1)
		r.flush()
		reports += r.backlog().GetReconcilingGroups()
	}
	if reports == 0 || r.backlog().GetReconcilingGroups() != 0 || r.state.Base.GetReconciled() != 7 {
		t.Errorf("after %d reports, epoch %d is reconciled, and the backlog is %v", reports, r.state.Base.GetReconciled(), r.backlog())
	}
}
