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
	"github.com/ringmaster/ringmaster/internal/playground"
)

// labConfig holds the flags of lab.
type labConfig struct {
	seed   uint64
	print  bool
	listen string
	play   bool
	replay string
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
The same seed always gives the same run. With --play, you break the lab's
cluster yourself, in a browser. docs/labs has the lessons:` + list.String(),
		Example: "  ringmaster lab failover\n  ringmaster lab failover --play\n  ringmaster lab split --seed 2\n" +
			"  ringmaster lab hashing --print",
		Args:      cli.Between(0, 1, "the name of a lab"),
		ValidArgs: labs.Names(),
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("replay") {
				if len(args) > 0 || c.Flags().Changed("seed") {
					return exit.Errorf(exit.Usage, "the link of --replay names the lab and the seed; leave out NAME and --seed")
				}
				return replayLab(c.Context(), env, &l)
			}
			if len(args) == 0 && l.play {
				return exit.Errorf(exit.Usage, "--play needs the name of a lab, as in 'ringmaster lab failover --play'")
			}
			if len(args) == 0 {
				return c.Help()
			}
			return runLab(c.Context(), env, args[0], &l)
		},
	}
	f := c.Flags()
	f.Uint64Var(&l.seed, "seed", 1, "seed of the simulation")
	f.BoolVar(&l.print, "print", false, "print the story and exit, without the dashboard")
	f.BoolVar(&l.play, "play", false, "open the playground, where you kill, pause and isolate the lab's nodes")
	f.StringVar(&l.replay, "replay", "", "`link` of a run in the playground, to open it or, with --print, to check it")
	cli.DisableVariables(f, "play", "replay")
	l.listen = cluster.DefaultListen
	f.Var(cli.ListenFlag(&l.listen), "listen", "loopback address for the dashboard; if its port is taken, another one is used")
	return c
}

func runLab(ctx context.Context, env *cli.Env, name string, l *labConfig) error {
	name = strings.ToLower(strings.TrimSpace(name))
	if err := known("lab", []string{name}, labs.Names()); err != nil {
		return err
	}
	if l.play {
		if l.print {
			return exit.Errorf(exit.Usage, "--play needs a browser; to print a run of the playground, use --replay LINK --print")
		}
		return servePlayground(ctx, env, l.listen, playground.Script{Release: version, Lab: name, Seed: l.seed})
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
	player := labs.NewPlayer(lab, l.seed, recording, dashboard.Handler(nil, nil), printStep)
	return serveLab(ctx, l.listen, player, func(at net.Addr) {
		fmt.Fprintf(env.Out, "Dashboard  http://%s/ring\nCtrl-C ends the lab.\n\n", at)
		go player.Tell(ctx.Done())
	})
}

// serveLab serves a lab's page until the context ends. It calls ready with the address that it listens on.
func serveLab(ctx context.Context, address string, page http.Handler, ready func(net.Addr)) error {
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
		Handler: page, ReadHeaderTimeout: 5 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx },
	}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	ready(listener.Addr())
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
