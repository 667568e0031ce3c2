package simdriver

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyASilentRunIsStuck(t *testing.T) {
	for name, test := range map[string]struct {
		// The run sends this report each second, so many times.
		report progress
		times  int
		stuck  bool
	}{
		"slow start":  {},
		"slow events": {report: progress{Virtual: time.Second}, times: 1000},
		"slow checks": {report: progress{Ended: true}, times: 1},
		"stuck":       {report: progress{Virtual: time.Second}, times: 3, stuck: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			killed := make(chan bool, 1)
			dog := startWatchdog(time.Minute, func() { killed <- true })
			ticks := time.Tick(time.Second)
			for i := 0; i < test.times && len(killed) == 0; i++ {
				dog.advanced(&test.report)
				<-ticks
			}
			<-killed
			dog.stop()
			if r := dog.result(Job{}); (len(r.Violations) > 0) != test.stuck || (r.Unfinished == "") != test.stuck {
				t.Errorf("%s: violations %q, unfinished %q", name, r.Violations, r.Unfinished)
			}
		})
	}
}
