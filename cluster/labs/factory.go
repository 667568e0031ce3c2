package labs

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// This file is a small form of examples/factory, which the program can't import. Each actor's state is its material, and
// all three have the same key.

type (
	text      = wrapperspb.StringValue
	factoryTx = actors.Tx[*text]
)

var (
	openPlant      = actors.NewCommand[*text, *emptypb.Empty]("plant", "Open")
	lineChanged    = actors.NewInternalCommand[*actors.Notice, *emptypb.Empty]("plant", "LineChanged")
	startLine      = actors.NewInternalCommand[*text, *emptypb.Empty]("line", "Start")
	machineChanged = actors.NewInternalCommand[*actors.Notice, *emptypb.Empty]("line", "MachineChanged")
	startMachine   = actors.NewInternalCommand[*text, *emptypb.Empty]("machine", "Start")
	work           = actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty]("machine", "Work")
	stopMachine    = actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty]("machine", "Stop")
	resets         = actors.NewBucket[*wrapperspb.Int64Value]("resets")

	// The logbook collects the story, so that it has only what was committed.
	writeLog = actors.NewInternalCommand[*text, *emptypb.Empty]("logbook", "Write")
	readLog  = actors.NewQuery[*wrapperspb.UInt64Value, *text]("logbook", "Read")
	logLines = actors.NewBucket[*text]("lines")
)

const (
	factoryKey = "north"
	resetsMax  = 3
	// firstReset and partMade are the lines of the logbook that the script waits for.
	firstReset = "the line starts a new machine: reset 1"
	partMade   = "the machine has made a part"
)

func factory() []*actors.Behavior {
	return []*actors.Behavior{
		actors.Define("plant", actors.On(openPlant, onOpen), actors.On(lineChanged, onLineChanged)),
		actors.Define("line", actors.On(startLine, onStartLine), actors.On(machineChanged, onMachineChanged)),
		actors.Define("machine", actors.On(startMachine, onStartMachine), actors.On(work, onWork), actors.On(stopMachine, onStop)),
		actors.Define("logbook", actors.On(writeLog, onWriteLog), actors.Read(readLog, onReadLog)),
	}
}

func onOpen(tx *factoryTx, material *text) (*emptypb.Empty, error) {
	tx.State.Value = material.GetValue()
	startLine.Send(tx, factoryKey, material)
	tx.Watch(actors.ActorID{Kind: "line", Key: factoryKey}, lineChanged)
	return nil, nil
}

func onLineChanged(tx *factoryTx, n *actors.Notice) (*emptypb.Empty, error) {
	if n.GetChange() != actors.Gone {
		return nil, nil
	}
	report(tx, "the plant learns that the line was %s, and starts a new one with steel", n.GetCause())
	return onOpen(tx, wrapperspb.String("steel"))
}

func onStartLine(tx *factoryTx, material *text) (*emptypb.Empty, error) {
	tx.State.Value = material.GetValue()
	startMachine.Send(tx, factoryKey, material)
	tx.Watch(actors.ActorID{Kind: "machine", Key: factoryKey}, machineChanged)
	return nil, nil
}

func onMachineChanged(tx *factoryTx, n *actors.Notice) (*emptypb.Empty, error) {
	count, _ := resets.Get(tx, factoryKey)
	switch {
	case n.GetChange() == actors.Failing:
		report(tx, "the line deletes its failing machine: %s", n.GetCause())
		stopMachine.Send(tx, factoryKey, nil)
	case n.GetChange() == actors.Gone && count.GetValue() < resetsMax:
		resets.Put(tx, factoryKey, wrapperspb.Int64(count.GetValue()+1))
		report(tx, "the line starts a new machine: reset %d", count.GetValue()+1)
		return onStartLine(tx, tx.State)
	case n.GetChange() == actors.Gone:
		report(tx, "the line gives up after %d resets, and deletes itself", count.GetValue())
		tx.Delete()
	}
	return nil, nil
}

func onStartMachine(tx *factoryTx, material *text) (*emptypb.Empty, error) {
	tx.State.Value = material.GetValue()
	work.Schedule(tx, nil, actors.In(2*time.Second))
	return nil, nil
}

func onWork(tx *factoryTx, _ *emptypb.Empty) (*emptypb.Empty, error) {
	if tx.State.GetValue() == "glue" {
		panic("the machine is stuck")
	}
	report(tx, partMade)
	return nil, nil
}

func onStop(tx *factoryTx, _ *emptypb.Empty) (*emptypb.Empty, error) {
	tx.Delete()
	return nil, nil
}

func report(tx actors.Turn, format string, args ...any) {
	writeLog.Send(tx, factoryKey, wrapperspb.String(fmt.Sprintf(format, args...)))
}

func onWriteLog(tx *actors.Tx[*wrapperspb.UInt64Value], line *text) (*emptypb.Empty, error) {
	logLines.Put(tx, actors.OrderedKey(tx.State.GetValue()), line)
	tx.State.Value++
	return nil, nil
}

// onReadLog returns an empty text for a line that does not exist yet.
func onReadLog(v actors.View[*wrapperspb.UInt64Value], number *wrapperspb.UInt64Value) (*text, error) {
	line, _ := logLines.Get(v, actors.OrderedKey(number.GetValue()))
	return wrapperspb.String(line.GetValue()), nil
}
