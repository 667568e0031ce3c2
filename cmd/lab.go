package cmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/dashboard"
	"github.com/ringmaster/ringmaster/cluster/labs"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// labConfig holds the flags of lab.
type labConfig struct {
	seed   uint64
	print  bool
	listen string
}

func labCommand(env *cli.Env) *cobra.Command {
	var l labConfig
	var list strings.Builder
	for _, lab := range labs.All() {
		fmt.Fprintf(&list, "\n  %-16s %s", lab.Name, lab.Title)
	}
	c := &cobra.Command{
		Use:   "lab NAME",
		Short: "Replay a lesson on distributed systems in the dashboard",
		Long: `Simulates a small cluster, and replays what happens to it in the dashboard.
The same seed always gives the same run. docs/labs has the lessons:` + list.String(),
		Example:   "  ringmaster lab failover\n  ringmaster lab split --seed 2\n  ringmaster lab hashing --print",
		Args:      cli.Between(0, 1, "the name of a lab"),
		ValidArgs: labs.Names(),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return c.Help()
			}
			return runLab(c.Context(), env, args[0], &l)
		},
	}
	f := c.Flags()
	f.Uint64Var(&l.seed, "seed", 1, "seed of the simulation")
	f.BoolVar(&l.print, "print", false, "print the story and exit, without the dashboard")
	l.listen = cluster.DefaultListen
	f.Var(cli.ListenFlag(&l.listen), "listen", "loopback address for the dashboard; if its port is taken, another one is used")
	return c
}

func runLab(ctx context.Context, env *cli.Env, name string, l *labConfig) error {
	name = strings.ToLower(strings.TrimSpace(name))
	if err := known("lab", []string{name}, labs.Names()); err != nil {
		return err
	}
	lab := labs.Find(name)
	recording, err := lab.Run(l.seed)
	if err != nil {
		return err
	}
	fmt.Fprintf(env.Out, "%s, seed %d\n", lab.Title, l.seed)
	printStep := func(s labs.Step) { fmt.Fprintln(env.Out, s) }
	if l.print {
		for _, s := range recording.Steps {
			printStep(s)
		}
		return nil
	}
	return serveLab(ctx, env, l.listen, labs.NewPlayer(lab, l.seed, recording, dashboard.Handler(nil, nil), printStep))
}

// serveLab serves the dashboard until the context ends.
func serveLab(ctx context.Context, env *cli.Env, address string, player *labs.Player) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return exit.Errorf(exit.Usage, "--listen %q is not host:port: %w", address, err)
	}
	if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return exit.Errorf(exit.Usage, "--listen %s: labs listen on this machine only, such as 127.0.0.1:7420", address)
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		listener, err = net.Listen("tcp", net.JoinHostPort(host, "0"))
		if err != nil {
			return exit.Errorf(exit.Usage, "--listen %s: %w", address, err)
		}
	}
	server := &http.Server{
		Handler: player, ReadHeaderTimeout: 5 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx },
	}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	fmt.Fprintf(env.Out, "Dashboard  http://%s/ring\nCtrl-C ends the lab.\n\n", listener.Addr())
	go player.Tell(ctx.Done())
	select {
	case err = <-ended:
		return err
	case <-ctx.Done():
	}
	if err := errors.Join(server.Close(), <-ended); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
