package doctor

import (
	"context"
	"runtime"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/memory"
)

// machineChecks need no settings.
var machineChecks = []check{
	{"clock", (*doctor).checkClockSync},
	{"open files", (*doctor).checkOpenFiles},
	{"memory", (*doctor).checkMemory},
}

// Limits of the checks of a machine.
const (
	// openFilesMin is enough for the reserve of the store and 3,000 connections.
	openFilesMin = 4096
	// spaceMin is the free space below which the disk may fill up within minutes.
	spaceMin = 1 << 30
	// syncSlow and syncTooSlow are the times of an fsync from which the disk limits calls,
	// and from which elections may happen under load.
	syncSlow    = 20 * time.Millisecond
	syncTooSlow = 200 * time.Millisecond
	syncRecords = 20
	// tokenExpirySoon is shorter than the warning period of certificates, because tokens often live
	// for only weeks.
	tokenExpirySoon = 7 * 24 * time.Hour
)

func (d *doctor) checkClockSync(context.Context) Finding {
	synced, err := machine.ClockSynced()
	switch {
	case err != nil:
		return skipped("%v", err)
	case !synced:
		return warning("run an NTP service such as chrony or systemd-timesyncd", "the system reports that its clock is not synchronized")
	}
	return passed("synchronized by a time service")
}

func (d *doctor) checkOpenFiles(context.Context) Finding {
	limit, err := machine.OpenFilesMax()
	switch {
	case err != nil:
		return skipped("%v", err)
	case limit < openFilesMin:
		return warning("raise the limit: LimitNOFILE=65536 in a systemd unit, or ulimit -n 65536",
			"programs started from here can open %d files and connections; a busy node needs %d", limit, openFilesMin)
	}
	return passed("programs started from here can open %d files and connections", limit)
}

func (d *doctor) checkMemory(context.Context) Finding {
	plan := memory.Request{}.Plan()
	if d.Node != nil {
		plan = d.Node.MemoryPlan()
	}
	budget := term.Size(uint64(plan.Budget))
	available := term.Size(uint64(plan.Available))
	switch tooLow := memory.CheckLimit(); {
	case tooLow != nil:
		return failure("", "%v", tooLow)
	case plan.Source == memory.Cgroup && d.Node != nil && d.Node.Memory > 0:
		return warning("raise the limit, or lower --memory", "--memory exceeds the limit of %s, so the budget is %s", available, budget)
	case plan.Available == 0:
		return skipped("%v", machine.ErrUnsupported)
	case plan.Budget > plan.Available:
		return warning("add memory, or lower --memory; its minimum is "+memory.Format(memory.Min),
			"a node's budget is %s, but only %s are available", budget, available)
	}
	return passed("a node's budget is %s of %s; %d processors", budget, available, runtime.GOMAXPROCS(0))
}
