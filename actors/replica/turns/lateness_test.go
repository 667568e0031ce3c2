package turns

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
)

func TestSlowMethodIsLateEarlier(t *testing.T) {
	const ms = int64(time.Millisecond)
	limit := WaitLimitOf(1000*ms, 2000*ms, 50*time.Millisecond)
	for took, lateAfter := range map[int64]int64{0: 1750 * ms, 600 * ms: 1150 * ms, 5000 * ms: 1050 * ms} {
		m, cost := &actors.Method{}, &Cost{}
		cost.add(took)
		costs := &Costs{methods: map[*actors.Method]*Cost{m: cost}}
		if costs.Late(limit, m, lateAfter, 0) || !costs.Late(limit, m, lateAfter+1, 0) {
			t.Errorf("a method that takes %v does not become late at %v", time.Duration(took), time.Duration(lateAfter))
		}
		if costs.Late(WaitLimitOf(1000*ms, 0, time.Millisecond), m, 1e18, 0) {
			t.Error("a turn without a deadline is late")
		}
	}
}

func TestPauseLeavesTimeForARetryOrOutlastsTheCall(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		left, takes time.Duration
		want        uint32
	}{
		{200 * ms, 0, 300},
		{200 * ms, 2000 * ms, 300},
		{3000 * ms, 0, 1500},
		{3000 * ms, 500 * ms, 1500},
		{3000 * ms, 2000 * ms, 3100},
		{time.Minute, 2000 * ms, 2000},
	} {
		if got := LatePause(c.left, c.takes); got != c.want {
			t.Errorf("%v left for handlers of %v: a pause of %d ms, want %d", c.left, c.takes, got, c.want)
		}
	}
}
