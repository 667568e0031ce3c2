package actorcmd

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Actor returns the command 'actor'.
func Actor(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "actor",
		Short: "Inspect, delete, erase, restore or repair actors",
		Example: "  ringmaster actor inspect counter/alice\n  ringmaster actor " +
			"history counter/alice\n  ringmaster actor delete counter/alice --yes",
		Args: cli.KnownCommand,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(inspectCommand(env), historyCommand(env), deleteCommand(env), eraseCommand(env), upgradeCommand(env))
	return c
}

func inspectCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var maxLag time.Duration
	var entries entryFlags
	c := &cobra.Command{
		Use:   "inspect KIND/KEY",
		Short: "Show an actor's committed state, timers, buckets, sends and tasks",
		Long: `Shows the committed state of an actor without activating it. It also names the
first 100 of its topics, watched actors, watchers and members.

With --bucket, it shows one page of that bucket's entries instead, in the
order of their keys. Binary keys appear in hexadecimal.`,
		Example: "  ringmaster actor inspect counter/alice\n  ringmaster actor inspect " +
			"counter/alice -o json\n  ringmaster actor inspect counter/alice -w\n" +
			"  ringmaster actor inspect room/lobby --bucket posts --limit 20",
		Args: cli.Between(1, 1, "one actor, KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			if err := entries.check(c); err != nil {
				return err
			}
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				if entries.bucket != "" {
					return entries.read(ctx, c, kind, key, v.Headers(maxLag))
				}
				actor, err := nodeapi.Ask[apitypes.ActorView](ctx, c, http.MethodGet, nodeapi.ActorPath(kind, key), v.Headers(maxLag))
				if err != nil {
					return nil, err
				}
				shown := &inspected{ActorView: actor}
				// Earlier releases cannot list tasks, and the state is useful without them.
				if tasks, err := nodeapi.Ask[apitypes.TasksView](ctx, c, http.MethodGet,
					apitypes.TasksPath+"?"+url.Values{"kind": {kind}, "key": {key}}.Encode(), nil); err == nil && tasks.Total > 0 {
					shown.Tasks = &tasks
				}
				return &cli.Result{Value: shown, Text: shown.text, Names: cli.Name(args[0])}, nil
			})
		},
		ValidArgsFunction: env.CompleteActor,
	}
	v.AddFlags(c)
	entries.add(c)
	c.Flags().DurationVar(&maxLag, "max-lag", 0, "accept stale reads up to this age from any replica")
	return c
}

// inspected is an actor with its tasks.
type inspected struct {
	apitypes.ActorView
	Tasks *apitypes.TasksView `json:"tasks,omitempty"`
}

func (a *inspected) text(p *term.Page) {
	actorText(p, &a.ActorView)
	if a.Tasks != nil {
		tasksText(p, a.Tasks, false)
	}
}

func actorText(p *term.Page, actor *apitypes.ActorView) {
	p.Linef("%s/%s  version %d, behavior version %d, partition %d, state %s", actor.Kind, actor.Key, actor.Version,
		actor.BehaviorVersion, actor.Partition, term.Size(uint64(actor.StateBytes)))
	if l := actor.Locked; l != nil {
		p.Data("  " + term.LockedActor(l))
		if l.Error != "" {
			p.Data("    last attempt: " + term.Printable(l.Error))
		}
		p.Linef("    the state lacks that turn; see 'ringmaster status'")
	}
	if actor.Note != "" {
		p.Linef("  %s", actor.Note)
		p.Data("  " + actor.Payload)
	}
	if len(actor.State) > 0 {
		var state bytes.Buffer
		if json.Indent(&state, actor.State, "  ", "  ") == nil {
			p.Data("  " + state.String())
		}
	}
	if len(actor.Timers) > 0 {
		var rows [][]string
		for _, t := range actor.Timers {
			if t.Cron != "" {
				t.Every = t.Cron + " (" + t.Zone + ")"
			}
			if t.MissedMax > 0 {
				t.Policy += fmt.Sprintf(" up to %d", t.MissedMax)
			}
			rows = append(rows, []string{t.Name, t.Due.Format(time.RFC3339), t.Method, t.Every, t.Policy, string(t.Request)})
		}
		p.Linef("")
		p.Table([]string{"TIMER", "DUE", "METHOD", "EVERY", "MISSED", "REQUEST"}, rows)
	}
	bucketsText(p, actor.Buckets)
	relationsText(p, actor)
	if len(actor.Sends) > 0 {
		var rows [][]string
		for _, s := range actor.Sends {
			rows = append(rows, []string{s.To, s.Method, s.Since.Format(time.RFC3339), strconv.FormatUint(uint64(s.Attempts), 10), s.Error})
		}
		p.Linef("")
		p.Table([]string{"PENDING SEND TO", "METHOD", "SINCE", "ATTEMPTS", "ERROR"}, rows)
		if more := actor.SendsTotal - uint64(len(actor.Sends)); more > 0 {
			p.Linef("and %d more", more)
		}
	} else if actor.SendsTotal > 0 {
		p.Linef("")
		p.Linef("%d pending sends wait on disk, behind earlier ones of this partition; 'ringmaster failing' lists those that fail",
			actor.SendsTotal)
	}
}

func deleteCommand(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var out cli.Output
	var yes bool
	var idempotencyKey string
	c := &cobra.Command{
		Use:   "delete KIND/KEY",
		Short: "Delete an actor with its state, buckets and timers",
		Long: `Permanently deletes an actor with its state, buckets and timers. Messages that
it has already sent are still delivered. The next command to the same key
creates a new actor. Schedules that its behavior declares continue. The data
stays in the files of the nodes for some time; 'actor erase' removes it.`,
		Example: "  ringmaster actor delete counter/alice --yes",
		Args:    cli.Between(1, 1, "one actor, KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			if err := out.Check(); err != nil {
				return err
			}
			if !yes {
				return exit.Errorf(exit.Usage, "this permanently deletes %s with its state, buckets and timers; confirm with --yes",
					args[0])
			}
			if idempotencyKey == "" {
				idempotencyKey = rand.Text()
			}
			nodes, err := r.NewClient()
			if err != nil {
				return err
			}
			defer nodes.Close()
			_, _, err = nodes.Command(c.Context(), http.MethodDelete, nodeapi.ActorPath(kind, key), "", map[string]string{
				apitypes.HeaderIdempotencyKey: idempotencyKey, apitypes.HeaderRequestTimeout: r.Timeout.String(),
			})
			if exit.Code(err) == exit.Deadline {
				return exit.Errorf(exit.Deadline, "%w\n  it is safe to repeat it with --idempotency-key %s",
					err, term.Quote(idempotencyKey))
			} else if err != nil {
				return err
			}
			gone := apitypes.DeleteView{Kind: kind, Key: key, Deleted: true}
			return env.Print(&out, gone, func(p *term.Page) { p.Linef("deleted %s", args[0]) }, cli.Name(args[0]))
		},
		ValidArgsFunction: env.CompleteActor,
	}
	cli.RemoteFlags(c, &r, cli.CallTimeout, "request timeout")
	out.AddFlags(c)
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	c.Flags().StringVar(&idempotencyKey, "idempotency-key", "", "idempotency key for safe retries; default: random")
	return c
}
