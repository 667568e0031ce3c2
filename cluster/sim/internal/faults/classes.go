package faults

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
)

// Classes returns the names of all fault classes.
func Classes() []string {
	var names []string
	for _, c := range classes() {
		names = append(names, c.name)
	}
	return names
}

// class is a class of faults.
type class struct {
	name string
	// often and seldom limit the mean interval that Swarm draws.
	often, seldom time.Duration
	// inject starts the fault. It returns a description and, for a fault that lasts, the
	// function that ends it. An empty description means that the fault was not possible.
	inject func(f *Fault) (report string, end func())
	// lasts and lastsMax limit the duration of such a fault.
	lasts, lastsMax time.Duration
}

// classes lists all fault classes. Their order is part of the meaning of a seed.
func classes() []class {
	return []class{
		{name: "crash", often: 5 * time.Second, seldom: 30 * time.Second, inject: onRunningNode(injectCrash)},
		{name: "machine-loss", often: 8 * time.Second, seldom: 60 * time.Second, inject: onRunningNode(injectMachine)},
		{name: "power-loss", often: 20 * time.Second, seldom: 80 * time.Second, inject: injectPowerLoss},
		{
			name: machine.FaultCrashPoint, often: 3 * time.Second, seldom: 20 * time.Second,
			inject: injectPoint, lasts: 5 * time.Second, lastsMax: 10 * time.Second,
		},
		{
			name: "split", often: 6 * time.Second, seldom: 40 * time.Second,
			inject: betweenNodes(injectSplit), lasts: 300 * time.Millisecond, lastsMax: 12 * time.Second,
		},
		{
			name: "one-way", often: 6 * time.Second, seldom: 40 * time.Second,
			inject: betweenNodes(injectOneWay), lasts: 300 * time.Millisecond, lastsMax: 10 * time.Second,
		},
		{
			name: "pair-cut", often: 6 * time.Second, seldom: 40 * time.Second,
			inject: betweenNodes(injectPair), lasts: 300 * time.Millisecond, lastsMax: 10 * time.Second,
		},
		{name: "clog", often: 3 * time.Second, seldom: 20 * time.Second, inject: betweenNodes(injectClog)},
		{
			name: "pause", often: 5 * time.Second, seldom: 40 * time.Second,
			inject: onRunningNode(injectPause), lasts: 100 * time.Millisecond, lastsMax: 8 * time.Second,
		},
		{
			name: "weather", often: 5 * time.Second, seldom: 30 * time.Second,
			inject: injectBadNetwork, lasts: time.Second, lastsMax: 15 * time.Second,
		},
		{
			name: "slow-disk", often: 6 * time.Second, seldom: 40 * time.Second,
			inject: injectSlowDisk, lasts: time.Second, lastsMax: 10 * time.Second,
		},
		{
			name: "slow-processor", often: 6 * time.Second, seldom: 40 * time.Second,
			inject: injectSlowProcessor, lasts: time.Second, lastsMax: 10 * time.Second,
		},
		{name: "clock", often: 8 * time.Second, seldom: 40 * time.Second, inject: injectClock},
		{name: "gossip-lies", often: 8 * time.Second, seldom: 40 * time.Second, inject: injectGossip},
		{name: "broken-disk", often: 20 * time.Second, seldom: 80 * time.Second, inject: onRunningNode(injectBrokenDisk)},
		{name: "rolling-restart", often: 30 * time.Second, seldom: 90 * time.Second, inject: injectRolling},
		{name: "drain", often: 10 * time.Second, seldom: 60 * time.Second, inject: onRunningNode(injectDrain)},
		{
			name: "flapping", often: 8 * time.Second, seldom: 50 * time.Second,
			inject: betweenNodes(injectFlapping), lasts: 2 * time.Second, lastsMax: 12 * time.Second,
		},
		{name: "reset", often: 4 * time.Second, seldom: 30 * time.Second, inject: onRunningNode(injectReset)},
		{
			name: "strobe", often: 10 * time.Second, seldom: 60 * time.Second,
			inject: injectStrobe, lasts: time.Second, lastsMax: 8 * time.Second,
		},
		{
			name: "disk-full", often: 15 * time.Second, seldom: 80 * time.Second,
			inject: onRunningNode(injectDiskFull), lasts: 500 * time.Millisecond, lastsMax: 10 * time.Second,
		},
		{
			name: machine.FaultStallPoint, often: 4 * time.Second, seldom: 30 * time.Second,
			inject: injectStall, lasts: 5 * time.Second, lastsMax: 10 * time.Second,
		},
		{
			name: "error-point", often: 3 * time.Second, seldom: 20 * time.Second,
			inject: injectStepError, lasts: 200 * time.Millisecond, lastsMax: 5 * time.Second,
		},
		{
			name: "damaged-block", often: 10 * time.Second, seldom: 60 * time.Second,
			inject: onRunningNode(injectDamage), lasts: time.Second, lastsMax: 10 * time.Second,
		},
		{
			name: "slow-handlers", often: 10 * time.Second, seldom: 60 * time.Second,
			inject: injectSlowHandlers, lasts: time.Second, lastsMax: 10 * time.Second,
		},
	}
}
