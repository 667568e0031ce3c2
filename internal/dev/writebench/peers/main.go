// This program serves the counter and the workflow that writebench measures on Restate, at the address
// in its argument.
//
// Its module also pins etcd's server. It does not require Ringmaster, whose newer dependencies
// would replace some that etcd was released with.
package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	restate "github.com/restatedev/sdk-go"
	"github.com/restatedev/sdk-go/server"
)

// Counter is a virtual object whose state is one number.
type Counter struct{}

// AddRequest has the same JSON as that of Ringmaster's counter.
type AddRequest struct {
	Delta int64 `json:"delta"`
}

// Add adds to the number and returns it.
func (Counter) Add(ctx restate.ObjectContext, m AddRequest) (int64, error) {
	n, err := restate.Get[int64](ctx, "n")
	if err != nil {
		return 0, err
	}
	restate.Set(ctx, "n", n+m.Delta)
	return n + m.Delta, nil
}

// Steps is the workflow of examples/steps.
type Steps struct{}

// Run runs as many durable steps as its input says, one after another. Each adds 1 to the result of the previous one.
func (Steps) Run(ctx restate.WorkflowContext, steps uint32) (sum uint32, err error) {
	for range steps {
		sum, err = restate.Run(ctx, func(restate.RunContext) (uint32, error) { return sum + 1, nil })
		if err != nil {
			return 0, err
		}
	}
	return sum, nil
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: restate-handlers HOST:PORT")
		os.Exit(2)
	}
	s := server.NewRestate().WithLogger(slog.DiscardHandler, true).Bind(restate.Reflect(Counter{})).Bind(restate.Reflect(Steps{}))
	fmt.Fprintln(os.Stderr, s.Start(context.Background(), os.Args[1]))
	os.Exit(1)
}
