package main

import (
	"context"
	"os"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cmd"
)

type number = *wrapperspb.UInt64Value

var work = actors.NewCommand[number, number]("busy", "Work")

func ringmasterNode() {
	cmd.Main(actors.Define("busy", actors.On(work, func(tx *actors.Tx[number], steps number) (number, error) {
		tx.State.Value++
		return wrapperspb.UInt64(compute(steps.GetValue())), nil
	})))
}

// ringmaster is three nodes with the default partitions and replicas. They sync each call to disk.
type ringmaster struct {
	dir    string
	nodes  *chaos.Processes
	client *client.Client
}

func startRingmaster(ctx context.Context, program string) (_ system, err error) {
	r := &ringmaster{}
	if r.dir, err = os.MkdirTemp("", "peerbench"); err != nil {
		return r, err
	}
	r.nodes, err = chaos.StartProcesses(ctx, chaos.ProcessConfig{
		Program: program, Dir: r.dir, Nodes: 3, Partitions: cluster.DefaultPartitions, Flags: []string{"--allow-chaos=false"},
	})
	if err != nil {
		return r, err
	}
	if err := await(ctx, func() bool { return r.nodes.Whole(ctx) }); err != nil {
		return r, err
	}
	r.client, err = client.Dial(ctx, r.nodes.Addresses())
	return r, err
}

func (r *ringmaster) call(ctx context.Context, key string, steps uint64) error {
	_, err := work.Call(ctx, r.client, key, wrapperspb.UInt64(steps))
	return err
}

func (r *ringmaster) close() {
	if r.client != nil {
		r.client.Close()
	}
	if r.nodes != nil {
		r.nodes.Close()
	}
	_ = os.RemoveAll(r.dir) // a temporary directory
}
