// Package devcmd has the command 'dev'.
//
// With --watch, the command runs in two processes with the same flags: the watcher of package reload, and its child,
// which runs the cluster.
package devcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/reload"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/clienttypes"
	"github.com/ringmaster/ringmaster/internal/devclock"
)

// Host is what the command needs from package cmd.
type Host struct {
	// Args returns the command line.
	Args func() []string
	// CompleteNode adds the settings that the commands dev and node share.
	CompleteNode func(*noderun.Settings)
	// Watch is [reload.Watch]. The builds of a watcher leave it out, with the generator that it needs.
	Watch func(context.Context, *reload.Config) error
}

// dev is one run of the command.
type dev struct {
	env  *cli.Env
	host Host

	noderun.Settings
	nodes                    int
	watch, noGenerate, debug bool
	seed, from               string
	identityFiles, typeFiles []string

	// hints adapts suggested commands to the name that the user typed, and to the cluster's address.
	hints term.Hints
	// child is set if a watcher has started this process.
	child *reload.Child
	state *state
	clock *devclock.Clock
}

// Command returns the command 'dev'.
func Command(env *cli.Env, host Host) *cobra.Command {
	d := &dev{env: env, host: host}
	c := &cobra.Command{
		Use:   "dev",
		Short: "Run a local development cluster in one process",
		Long: `Runs a cluster of several nodes in one process. Each node has its own ports
and its own store, in memory unless --data-dir is set. If the directory
already holds a cluster, all its nodes start. If the ports are taken, the next
free block is used. Ctrl-C stops the cluster.

With --watch, each save in your project generates code, builds the program,
and restarts it on the same data and ports. After a compile error or an
incompatible change of a proto file, the old program keeps running.`,
		Example: `  ringmaster dev
  ringmaster dev --watch --seed seed.jsonl
  ringmaster dev --nodes 5 --data-dir ./data
  ringmaster dev --from monday.tar --listen 127.0.0.1:9000`,
		Args: cli.KnownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			d.Given = c.Flags().Changed
			d.hints = term.Hints{Name: env.Program.Name(), Root: c.Root()}
			env.Rewrite = d.hints.Rewrite
			return d.run(c.Context())
		},
	}
	d.AddDevFlags(c, &d.nodes)
	// Other commands have flags with these names, whose variables must not apply here.
	g := cli.FlagGroup{Command: c, Title: "Development"}
	g.Add("watch", &d.watch, "rebuild and restart when a source file changes", cli.OnlyGiven)
	g.Add("no-generate", &d.noGenerate, "with --watch, leave the code of proto files to your own generator")
	g.Add("debug", &d.debug, "raise time limits to an hour, for breakpoints", cli.OnlyGiven)
	g.Add("seed", &d.seed, "`file` in the format of 'ringmaster export' to load into a new cluster", cli.OnlyGiven, cli.TakesPath)
	g.Add("from", &d.from, "`backup` to restore into a new cluster, with timers, tasks and subscriptions paused", cli.OnlyGiven)
	g.Add("identity-file", &d.identityFiles, "`file` with the secret key of an encrypted backup; repeatable")
	g.Add("types", &d.typeFiles, "`file` for the types of all kinds, as in 'ringmaster kinds types'; repeatable", cli.OnlyGiven)
	c.AddCommand(advanceCommand(env))
	return c
}

func (d *dev) run(ctx context.Context) (err error) {
	if d.watch {
		d.child, err = reload.FindChild(d.env.Getenv)
		if err != nil {
			return err
		}
	}
	if d.child != nil {
		ctx = d.followWatcher(ctx)
	}
	// A watcher checks the flags too, so that a mistake is reported before a long build.
	d.Logger, err = d.Log.Logger(d.env.Err)
	if err != nil {
		return err
	}
	for _, file := range d.typeFiles {
		if _, err := clienttypes.LanguageOf(file); err != nil {
			return exit.Errorf(exit.Usage, "--types: %w", err)
		}
	}
	held := 0
	if d.Dir != "" {
		held, err = cluster.LocalNodes(d.Dir)
		if err != nil {
			return exit.Errorf(exit.Usage, "--data-dir: %w", err)
		}
	}
	if err := d.chooseNodes(held); err != nil {
		return err
	}
	if err := d.openState(held > 0); err != nil {
		return err
	}
	if d.watch && d.child == nil {
		return d.host.Watch(ctx, &reload.Config{
			Terminal: &d.env.Terminal, Program: d.env.Program, Args: d.host.Args(), Commands: term.OutlineOf(d.hints.Root),
			DataDir: d.Dir, Seed: d.seed, Generate: !d.noGenerate, Debug: d.debug,
		})
	}
	return d.serve(ctx)
}

// followWatcher continues where the watcher's previous child stopped. The context ends when the watcher says so.
func (d *dev) followWatcher(ctx context.Context) context.Context {
	d.hints.Name = d.child.Program
	d.hints.Root = d.child.Commands.Root()
	if d.Dir == "" {
		d.Dir = d.child.DataDir()
	}
	if addr := d.child.PreviousAddr(); addr != "" {
		d.Listen = addr
	}
	return d.child.Context(ctx)
}

// chooseNodes sets the number of nodes. A data directory needs all the nodes that it holds: with fewer, partitions
// could lack a majority.
func (d *dev) chooseNodes(held int) error {
	if (d.watch || d.debug) && !d.Given("nodes") {
		d.nodes = 1
	}
	switch {
	case d.debug && held > 1:
		return exit.Errorf(exit.Usage, "--debug needs a single node, but %s holds the data of %d; use another --data-dir. "+
			"To keep the data, run 'ringmaster backup create FILE' first, and add --from FILE", d.Dir, held)
	case d.debug && d.nodes > 1:
		return exit.Errorf(exit.Usage, "--debug needs a single node, because a breakpoint breaks the links between nodes; remove --nodes")
	case held <= d.nodes:
	case d.Given("nodes"):
		return exit.Errorf(exit.Usage, "--nodes %d is too small: %s holds the data of %d nodes; use --nodes %d or another --data-dir",
			d.nodes, d.Dir, held, held)
	default:
		d.nodes = held
	}
	return nil
}
