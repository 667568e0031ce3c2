//go:build linux

package main

import (
	"context"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/savina/programs"
	"github.com/ringmaster/ringmaster/internal/dev/writebench/tpcc"
	"github.com/ringmaster/ringmaster/internal/dev/writebench/ycsb"
)

// This file has the slow handler that Ringmaster and Proto.Actor run. Its request is a number of steps.

type number = *wrapperspb.UInt64Value

// compute is the handler. It does a fixed amount of work: one that watched the clock would
// do less whenever another process has the processor.
//
//go:noinline
func compute(steps uint64) uint64 {
	x := steps
	for range steps {
		x = (x ^ x>>29) * 0x9e3779b97f4a7c15
	}
	return x
}

// stepsPerMicrosecond is the speed of compute on this machine. It is measured once, so all runs do the same work.
var stepsPerMicrosecond = sync.OnceValue(func() float64 {
	const steps = 200_000
	fastest := time.Hour
	for range 5000 { // a shared machine can be slow for a second
		began := time.Now()
		compute(steps) //nolint:staticcheck // only its duration matters, and the compiler keeps the call
		fastest = min(fastest, time.Since(began))
	}
	return steps * float64(time.Microsecond) / float64(fastest)
})

// startBusy starts callers that each have their own actor.
func startBusy(r *run, call func(ctx context.Context, key string, steps number) error) {
	steps := uint64(float64(r.size) * stepsPerMicrosecond())
	r.startBlocking(func(ctx context.Context, caller int) error {
		return call(ctx, "a"+strconv.Itoa(caller), wrapperspb.UInt64(steps))
	})
}

var work = actors.NewCommand[number, number]("busy", "Work")

// busyNode runs this program as a node with the slow handler, and the kinds of the other files. Each call of the handler
// changes the state, and is synced to disk.
func busyNode() {
	cmd.Main(append(slices.Concat(programs.Behaviors(), tpcc.Behaviors()), remoteSteps(), cell(), player(), room(), tally(), item(),
		ycsb.Behavior(),
		actors.Define("busy", actors.On(work, func(tx *actors.Tx[number], steps number) (number, error) {
			tx.State.Value++
			return wrapperspb.UInt64(compute(steps.GetValue())), nil
		})))...)
}

var busyRingmaster = &system{name: "Ringmaster", start: func(ctx context.Context, o options, c *cluster) (err error) {
	o.program, err = os.Executable()
	if err != nil {
		return err
	}
	return startRingmaster(ctx, o, c)
}}

func computeOnRingmaster(r *run) error {
	conn, err := dialGo(r)
	if err != nil {
		return err
	}
	startBusy(r, func(ctx context.Context, key string, steps number) error {
		_, err := work.Call(ctx, conn, key, steps)
		return err
	})
	return nil
}
