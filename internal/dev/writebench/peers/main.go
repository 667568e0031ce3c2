// This program serves the counter that writebench measures on Restate, at the address in its argument.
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

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: restate-counter HOST:PORT")
		os.Exit(2)
	}
	s := server.NewRestate().WithLogger(slog.DiscardHandler, true).Bind(restate.Reflect(Counter{}))
	fmt.Fprintln(os.Stderr, s.Start(context.Background(), os.Args[1]))
	os.Exit(1)
}
