package cmd_test

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
)

// myapp is a user's program that has commands of its own and calls [cmd.Run] for some.
func myapp() {
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	run := func(args ...string) {
		os.Exit(cmd.Run(ctx, args, cmd.Streams{Out: os.Stdout, Err: os.Stderr}, counter.Behavior()))
	}
	switch os.Args[1] {
	case "ringmaster":
		run(os.Args[2:]...)
	case "chatty":
		fmt.Println("welcome to myapp")
		run(slices.Concat(os.Args[2:], []string{"--color=never"})...)
	case "simulate":
		run("sim", "--seeds=1")
	case "torture":
		run("chaos", "--nodes=1")
	}
	fmt.Fprintln(os.Stderr, "myapp: unknown command", os.Args[1])
	os.Exit(64)
}
