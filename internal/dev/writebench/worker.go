//go:build linux

package main

import (
	"context"
	_ "embed"
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	packages "github.com/ringmaster/ringmaster/clients"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/clienttypes"
)

// This file has the workflow of examples/steps with its task in a Node.js process.

//go:embed worker.mjs
var workerScript []byte

func remoteSteps() *actors.Behavior {
	type count = *wrapperspb.UInt32Value
	increment := actors.NewTask[count, count]("steps", "Increment")
	run := func(r *workflow.Run, steps count) (sum count, err error) {
		for i := 0; i < int(steps.GetValue()) && err == nil; i++ {
			sum, err = workflow.Task(r, "step "+strconv.Itoa(i+1), increment, sum).Get()
		}
		return sum, err
	}
	worker := webhook.Worker{URL: "http://" + os.Getenv("WORKER_ADDRESS"), Secret: os.Getenv("WORKER_SECRET")}
	return workflow.Define(workflow.New[count, count]("steps"), run, webhook.Do(increment, actors.TaskPolicy{}, worker))
}

var workerRingmaster = &system{name: "Ringmaster", start: func(ctx context.Context, o options, c *cluster) error {
	types, err := clienttypes.Generate("javascript", []*actors.Behavior{remoteSteps()})
	script := filepath.Join(c.dir, "worker.mjs")
	address := c.listeners(3)[0]
	c.env = append(c.env, "WORKER_ADDRESS="+address, "WORKER_SECRET="+webhook.NewSecret().Text())
	err = errors.Join(err, os.WriteFile(filepath.Join(c.dir, "api.mjs"), types, 0o600), os.WriteFile(script, workerScript, 0o600),
		os.CopyFS(filepath.Join(c.dir, "node_modules", "@ringmaster", "client"), packages.TypeScript()))
	if err != nil {
		return err
	}
	if err := busyRingmaster.start(ctx, o, c); err != nil {
		return err
	}
	if err := c.spawn("worker", "node", script); err != nil {
		return err
	}
	return c.await(ctx, func(ctx context.Context) error {
		_, err := fetch(ctx, "http://"+address, "")
		return err
	})
}}
