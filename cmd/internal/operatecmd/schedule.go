package operatecmd

import (
	"context"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// pollInterval is how often 'run' asks for the progress.
const pollInterval = 250 * time.Millisecond

// BackupSchedule returns the command 'schedule'.
func BackupSchedule(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "schedule",
		Short: "Let the cluster back itself up",
		Long: `The cluster stores one schedule. It writes each scheduled backup once, even if
a node fails meanwhile. It then verifies the backup, and deletes old ones.
These commands need the role admin.`,
		Example: "  ringmaster backup schedule set s3://backups/shop --every 6h --keep 28\n  ringmaster backup schedule show",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(setCommand(env), showCommand(env), runCommand(env), deleteCommand(env))
	return c
}

func showCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use: "show", Short: "Show the schedule, its backups and its failures", Args: cli.NoArguments,
		Example: "  ringmaster backup schedule show\n  ringmaster backup schedule show -o name | head -n 1",
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, client *nodeapi.Client) (*cli.Result, error) {
				view, err := nodeapi.Get[backups.View](ctx, client, backups.Path)
				return &cli.Result{Value: view, Text: func(p *term.Page) { viewText(p, &view) }, Names: func() (urls []string) {
					for i := range view.Backups {
						if b := &view.Backups[i]; b.Unavailable == "" && !b.Partial {
							urls = append(urls, b.URL)
						}
					}
					return urls
				}}, err
			})
		},
	}
	v.AddFlagsWithTimeout(c, cli.DecisionTimeout)
	return c
}

func deleteCommand(env *cli.Env) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "delete", Short: "Stop backing up; existing backups stay", Args: cli.NoArguments,
		Example: "  ringmaster backup schedule delete --yes",
	}
	v := cli.RequestView(c, cli.DecisionTimeout)
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	cli.OnlyGiven(c.Flags(), "yes")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if !yes {
			return exit.Errorf(exit.Usage, "the cluster would make no more backups, and raise no alert about that; confirm with --yes")
		}
		return v.Run(c.Context(), env, func(ctx context.Context, client *nodeapi.Client) (*cli.Result, error) {
			view, err := nodeapi.Ask[backups.View](ctx, client, http.MethodDelete, backups.SchedulePath, nil)
			return &cli.Result{Value: view, Names: func() []string { return nil }, Text: func(p *term.Page) {
				p.Linef("deleted the backup schedule; its backups stay")
			}}, err
		})
	}
	return c
}

func runCommand(env *cli.Env) *cobra.Command {
	var noWait bool
	c := &cobra.Command{
		Use: "run", Short: "Make a backup of the schedule now", Args: cli.NoArguments,
		Long: `Makes a backup that has every write acknowledged before this command, and
waits until it is verified. If an attempt fails, the command reports the
cause, and the cluster keeps retrying. Interrupting the command does not stop
the backup.`,
		Example: "  ringmaster backup schedule run",
	}
	v := cli.RequestView(c, cli.DecisionTimeout)
	c.Flags().BoolVar(&noWait, "no-wait", false, "return as soon as the backup is requested")
	c.RunE = func(c *cobra.Command, _ []string) error {
		return v.Run(c.Context(), env, func(ctx context.Context, client *nodeapi.Client) (*cli.Result, error) {
			view, err := nodeapi.Ask[backups.View](ctx, client, http.MethodPost, backups.RunPath, nil)
			if err != nil || noWait {
				return &cli.Result{Value: view, Names: func() []string { return nil }, Text: func(p *term.Page) {
					p.Linef("requested a backup; see 'ringmaster backup schedule show'")
				}}, err
			}
			b, err := await(ctx, env, client, view.Wanted)
			if err != nil {
				return nil, err
			}
			return &cli.Result{Value: b, Names: cli.Name(b.URL), Text: func(p *term.Page) { backupText(p, b) }}, nil
		})
	}
	return c
}

// await returns the outcome of the first attempt with at least the given number.
func await(ctx context.Context, env *cli.Env, client *nodeapi.Client, number uint64) (*backups.Backup, error) {
	answered := time.Now()
	phase := ""
	for {
		view, err := nodeapi.Get[backups.View](ctx, client, backups.Path)
		switch {
		case err != nil && time.Since(answered) > client.Remote.Timeout: // longer than a failover
			return nil, err
		case err != nil:
		case view.Schedule == nil:
			return nil, exit.Errorf(exit.Failed, "the schedule was deleted before the backup was complete")
		case view.Role == backups.Displaced:
			return nil, exit.Errorf(exit.Failed, "%v\n%s", backups.ErrDisplaced, backups.DisplacedFix)
		case len(view.Backups) > 0 && view.Backups[0].Number >= number:
			return &view.Backups[0], nil
		case len(view.Failures) > 0 && view.Failures[0].Number >= number:
			return nil, exit.Errorf(exit.Failed,
				"the backup failed on %s: %s\nthe cluster keeps retrying; see 'ringmaster backup schedule show'",
				view.Failures[0].Node, view.Failures[0].Cause)
		default:
			answered = time.Now()
			// A short backup prints only its result.
			if r := view.Running; r != nil && r.Phase != phase && time.Since(r.Started) > 2*time.Second {
				phase = r.Phase
				env.Say("%s", progressText(r))
			}
		}
		if err := sched.Sleep(ctx, pollInterval); err != nil {
			return nil, err
		}
	}
}
