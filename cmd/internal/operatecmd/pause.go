package operatecmd

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Pause returns the command 'pause'.
func Pause(env *cli.Env) *cobra.Command {
	return changesWork(env, apitypes.PauseWorkPath, &cobra.Command{
		Use:   "pause [timers|tasks|subscriptions]...",
		Short: "Pause all timers, tasks, webhooks and change feeds",
		Long: `Keeps timers from firing, tasks from starting and subscriptions from posting,
until 'ringmaster resume'. Without arguments, it pauses all three. Calls and
sends continue, and running tasks finish. The pause survives restarts.

Exits with 4 if a node has not confirmed the pause.`,
		Example: "  ringmaster pause\n  ringmaster pause tasks subscriptions",
	})
}

// Resume returns the command 'resume'.
func Resume(env *cli.Env) *cobra.Command {
	return changesWork(env, apitypes.ResumeWorkPath, &cobra.Command{
		Use:   "resume [timers|tasks|subscriptions]...",
		Short: "Resume paused timers, tasks, webhooks and change feeds",
		Long: `Ends a pause that 'ringmaster pause' or 'ringmaster restore --paused' began.
Without arguments, it resumes timers, tasks and subscriptions. If a repeating
timer has missed runs in the meantime, its option actors.OnDowntime decides
what happens to them.

A webhook subscription can also be paused individually, and every subscription
from a restored backup is. Such a subscription also needs 'ringmaster
subscription resume NAME'.

Exits with 4 if a node has not confirmed the change.`,
		Example: "  ringmaster resume\n  ringmaster resume tasks",
	})
}

// changesWork completes the commands pause and resume.
func changesWork(env *cli.Env, path string, c *cobra.Command) *cobra.Command {
	var r nodeapi.Remote
	var out cli.Output
	c.ValidArgs = protocol.PauseClasses()
	c.Args = func(_ *cobra.Command, args []string) error {
		if err := protocol.CheckPauseClasses(args); err != nil {
			return exit.With(exit.Usage, err)
		}
		return nil
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := out.Check(); err != nil {
			return err
		}
		client, err := r.NewClient()
		if err != nil {
			return err
		}
		defer client.Close()
		query := ""
		if len(args) > 0 {
			query = "?work=" + strings.Join(args, ",")
		}
		view, err := nodeapi.Ask[apitypes.PausedWork](c.Context(), client, http.MethodPost, path+query, nil)
		if err != nil {
			return err
		}
		unconfirmed := awaitEpoch(c.Context(), client, view.Epoch, r.Timeout)
		if err := env.Print(&out, view, func(p *term.Page) {
			pausedText(p, view.Paused)
		}, func() []string { return view.Paused }); err != nil {
			return err
		}
		return unconfirmed
	}
	cli.RemoteFlags(c, &r, cli.CallTimeout, "request timeout")
	out.AddFlags(c)
	return c
}

// awaitEpoch waits until every member that may run has a table of this epoch or a newer one.
func awaitEpoch(ctx context.Context, client *nodeapi.Client, epoch uint64, timeout time.Duration) error {
	for deadline := time.Now().Add(timeout); ; {
		first, views, err := client.NodeViews(ctx)
		if err != nil {
			return err
		}
		var behind []string
		answers := false
		for i := range first.Members {
			m := &first.Members[i]
			if v := views[m.NodeID]; m.State != "left" && m.Standing != apitypes.StandingFormer && (v == nil || v.Epoch < epoch) {
				behind = append(behind, m.Name)
				answers = answers || v != nil
			}
		}
		if len(behind) == 0 {
			return nil
		}
		if !answers || time.Now().After(deadline) {
			return exit.Errorf(exit.Unavailable,
				"the change is stored, but %s did not confirm it; a node follows it once it reaches the others", strings.Join(behind, ", "))
		}
		if err := sched.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// pausedText says which classes of work are paused.
func pausedText(p *term.Page, classes []string) {
	running := slices.DeleteFunc(protocol.PauseClasses(), func(class string) bool { return slices.Contains(classes, class) })
	if len(running) > 0 {
		p.Linef("%s are not paused", protocol.ListPauseClasses(running))
	}
	if len(classes) > 0 {
		p.Linef("%s are paused until 'ringmaster resume'", protocol.ListPauseClasses(classes))
	}
}
