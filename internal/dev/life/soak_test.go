package life

import (
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// This file runs the workload without faults, because restarts hide leaks.

var soakTime = flag.Duration("life.soak", 0, "run the workload without faults for this long; 0: skip the soak")

const (
	soakNodes = 3
	// soakSlowdown stretches the pauses of the workload, so that its rate depends less on the machine.
	soakSlowdown = 4
	// soakStep is the time between two checks of the laws.
	soakStep = 5 * time.Minute
	// soakSessionTTL replaces the default of an hour, with which the rows of sessions would grow for 130 minutes.
	soakSessionTTL = 10 * time.Minute
	// soakMin is three times the longest life of a row: twice soakSessionTTL, and ten minutes until the next sweep.
	soakMin = 90 * time.Minute
	// sessionSteps is the mean life of a session, and cohortSteps that of the data which the test deletes.
	sessionSteps, cohortSteps = 5, 2
)

func TestSoak(t *testing.T) {
	if *soakTime == 0 {
		t.Skip("it takes two hours: make soak")
	}
	if runtime.GOOS != "linux" {
		t.Skip("it reads the resources of processes as Linux reports them")
	}
	if *soakTime < soakMin {
		t.Fatalf("a soak needs at least %v, because rows grow for a third of that", soakMin)
	}
	l := newLife(t, 1)
	t.Logf("its files are in %s; a failure or an interruption keeps them", l.site.dir)
	l.buildWithShortSessions()
	t.Setenv("GODEBUG", "memprofilerate=8192") // Go's default is too coarse to locate a leak of a few MiB
	l.found(l.current, soakNodes)
	l.soakClient = l.dial()
	defer l.soakClient.Close()
	processes := l.processes()

	var all trends
	var operations pace
	began := time.Now()
	for elapsed := soakStep; elapsed <= *soakTime; elapsed += soakStep {
		l.step++
		l.startWork()
		l.must(sched.Sleep(l.ctx, time.Until(began.Add(elapsed))))
		l.checkLaws()
		if now := l.processes(); !slices.Equal(now, processes) {
			t.Fatalf("a node has restarted: the processes were %v, and are %v", processes, now)
		}
		operations = append(operations, l.ledger.count)
		l.recordTrends(&all, operations)
		l.saveHeapProfile()
		t.Logf("%v, %d operations: %s", elapsed, l.ledger.count, all.newest())
	}
	t.Logf("covered: %d operations in %v\n%s", l.ledger.count, *soakTime, all.report())
	l.must(all.check())
}

func (l *life) soaking() bool { return l.soakClient != nil }

func (l *life) processes() (pids []int) {
	for _, node := range l.site.members {
		pids = append(pids, l.site.PID(node))
	}
	return pids
}

// recordTrends adds the resources and the backup of the newest check.
func (l *life) recordTrends(all *trends, operations pace) {
	for i, r := range resources {
		all.add(r.name, r.noise, l.levels[len(l.levels)-1][i])
	}
	reader, err := backup.Open(l.site.path(checkBackup))
	l.must(err)
	defer reader.Close()
	report, err := backup.Verify(reader)
	l.must(err)
	const noise = 50
	all.add("actors", noise, float64(report.Actors))
	all.add("sessions", noise, operations.scale(report.Sessions-l.countNotes(reader), sessionSteps))
	all.add("entries", noise, operations.scale(report.Entries, cohortSteps))
	all.add("events", noise, operations.scale(report.Events, cohortSteps))
	all.add("other rows", noise, float64(report.Rows-report.Actors-report.Sessions-report.Entries-report.Events))
}

// countNotes counts the sessions of protocol.RejectionNotes. They never expire, but a partition has a fixed number of names
// for them, and this load would take days to use all.
func (l *life) countNotes(reader *backup.Reader) (notes uint64) {
	for partition := range uint64(l.site.deployed.partitions) {
		l.must(reader.Chunks(partition+1, func(chunk *messages.BackupChunk) error {
			for _, row := range chunk.GetRows() {
				if rows.IsSession(row.GetKey()) && protocol.IsRejectionNotes(string(row.GetKey()[1:])) {
					notes++
				}
			}
			return nil
		}))
	}
	l.note("the backup has %d sessions with notes", notes)
	return notes
}

// saveHeapProfile lets 'go tool pprof -base' show what has grown.
func (l *life) saveHeapProfile() {
	profile, err := l.site.request(l.ctx, http.MethodGet, l.site.debugAddressOf(founder), "/debug/pprof/heap", nil, nil)
	l.must(errors.Join(err, os.WriteFile(l.site.path(fmt.Sprintf("heap-%d.pprof", l.step)), profile, 0o600)))
}
