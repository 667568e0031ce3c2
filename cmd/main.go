package cmd

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/logqueue"
	"github.com/ringmaster/ringmaster/internal/memory"
)

// Program is an application with its tests. The commands sim, chaos and rehearse run the scenarios.
//
//	func main() {
//		cmd.Program{Behaviors: shop.Behaviors(payments), Scenarios: []scenario.Scenario{shop.Sales}}.Main()
//	}
type Program struct {
	Behaviors []*actors.Behavior
	Scenarios []scenario.Scenario
}

// Main runs the command line with the process's arguments and exits. Unless GOGC is set, it
// runs garbage collections less often than Go's default while the heap is small and few streams
// are open. Unless GOMEMLIMIT is set, the command 'node' limits the heap to fit --memory.
func Main(behaviors ...*actors.Behavior) { Program{Behaviors: behaviors}.Main() }

// Main is the function [Main] for a program with scenarios.
func (p Program) Main() {
	ctx, stop := context.WithCancelCause(context.Background())
	ctx = memory.TuneGC(ctx)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		stop(signalError{<-signals})
		// A second signal exits immediately.
		os.Exit(signalError{<-signals}.exitCode()) //nolint:forbidigo // a second signal exits immediately
	}()
	code := p.Run(ctx, os.Args[1:], Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr})
	os.Exit(code) //nolint:forbidigo // this is the main of programs
}

// signalError is the cause of a context that a signal ended.
type signalError struct{ os.Signal }

func (s signalError) Error() string { return "stopped by " + s.String() }

func (s signalError) exitCode() int {
	if n, ok := s.Signal.(syscall.Signal); ok {
		return exitSignal + int(n)
	}
	return exit.Failed
}

// Streams are the standard streams of a command.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
}

// Run runs one command line and returns its exit code. Servers run until ctx ends.
//
// A program with commands of its own can offer these under a subcommand:
//
//	case "ringmaster":
//		os.Exit(cmd.Run(ctx, os.Args[2:], streams, behaviors...))
//
// Run compares args with os.Args to find the words that lead to it. Help and hints show
// them, and sim and chaos use them to start the program again. The program must therefore
// call Run before it opens ports or files that only one process can have.
func Run(ctx context.Context, args []string, streams Streams, behaviors ...*actors.Behavior) int {
	return Program{Behaviors: behaviors}.Run(ctx, args, streams)
}

// Run is the function [Run] for a program with scenarios.
func (p Program) Run(ctx context.Context, args []string, streams Streams) int {
	if term.AnswerProbe(args) {
		return ExitOK
	}
	self := term.FindProgram(os.Args, args)
	args, answered := self.Complete(args, streams.Out)
	if answered {
		return ExitOK
	}
	app := newApp(cli.Env{
		In: streams.In, Out: streams.Out, Err: streams.Err, NoColor: os.Getenv("NO_COLOR") != "",
		Behaviors: p.Behaviors, Scenarios: p.Scenarios, Program: self, Version: version, Getenv: os.LookupEnv,
		Completing: cli.IsCompletionRequest(args),
	})
	app.args = args
	root := app.tree
	root.SetArgs(args)
	root.SetIn(streams.In)
	root.SetOut(streams.Out)
	root.SetErr(streams.Err)
	ran, err := root.ExecuteContextC(ctx)
	defer logqueue.Flush(app.Out)
	defer logqueue.Flush(app.Err)
	return app.report(ctx, ran, err)
}
