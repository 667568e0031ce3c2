package cli

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// View is a command that prints information about a cluster, once or continuously.
type View struct {
	Remote   nodeapi.Remote
	Out      Output
	watch    bool
	interval time.Duration
}

// AddFlags adds the flags for the connection, the output and --watch.
func (v *View) AddFlags(c *cobra.Command) { v.AddFlagsWithTimeout(c, ViewTimeout) }

// AddFlagsWithTimeout is AddFlags with another default of --timeout.
func (v *View) AddFlagsWithTimeout(c *cobra.Command, timeout time.Duration) {
	v.AddRequestFlags(c, timeout, "request timeout")
	c.Flags().BoolVarP(&v.watch, "watch", "w", false, "refresh continuously; JSON lines when not on a terminal")
	c.Flags().DurationVar(&v.interval, "interval", time.Second, "refresh interval of --watch")
}

// AddRequestFlags adds the flags for the connection and the output to a command without --watch. what describes --timeout.
func (v *View) AddRequestFlags(c *cobra.Command, timeout time.Duration, what string) {
	RemoteFlags(c, &v.Remote, timeout, what)
	v.Out.AddFlags(c)
}

// RequestView returns a view without --watch, and adds its flags to a command.
func RequestView(c *cobra.Command, timeout time.Duration) *View {
	v := &View{}
	v.AddRequestFlags(c, timeout, "request timeout")
	return v
}

// Headers returns the request headers of a view.
func (v *View) Headers(maxLag time.Duration) map[string]string {
	h := map[string]string{apitypes.HeaderRequestTimeout: v.Remote.Timeout.String()}
	if maxLag > 0 {
		h[apitypes.HeaderRead] = StaleRead(maxLag)
	}
	return h
}

// PrintsTable reports whether the view prints only the Text of its result.
func (v *View) PrintsTable(env *Env) bool {
	return (v.Out.Format == "table" || v.Out.Format == "wide") && (!v.watch || term.IsTerminal(env.Out))
}

// StaleRead is the header value that allows any replica to answer.
func StaleRead(maxLag time.Duration) string {
	return "stale; max-lag=" + maxLag.String()
}

// Result is what a view prints: Value as JSON or YAML, Text as a table, and Names for -o name.
type Result struct {
	Value any
	Text  func(*term.Page)
	Names func() []string
	// Err is returned after the output, for its exit code.
	Err error
}

// Run prints the view once, or with --watch until the context ends.
func (v *View) Run(ctx context.Context, env *Env, look func(context.Context, *nodeapi.Client) (*Result, error)) error {
	if err := v.Out.Check(); err != nil {
		return err
	}
	if v.watch && v.interval < 100*time.Millisecond {
		return exit.Errorf(exit.Usage, "--interval %v is too short; use at least 100ms", v.interval)
	}
	c, err := v.Remote.NewClient()
	if err != nil {
		return err
	}
	defer c.Close()
	if !v.watch {
		s, err := look(ctx, c)
		if err != nil {
			return err
		}
		return errors.Join(env.Print(&v.Out, s.Value, s.Text, s.Names), s.Err)
	}
	ticker := time.NewTicker(v.interval)
	defer ticker.Stop()
	for {
		if err := v.refresh(ctx, env, c, look); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// refresh prints the view once more. It prints errors instead of returning them.
func (v *View) refresh(
	ctx context.Context, env *Env, c *nodeapi.Client, look func(context.Context, *nodeapi.Client) (*Result, error),
) error {
	s, err := look(ctx, c)
	if ctx.Err() != nil {
		return nil
	}
	interactive := term.IsTerminal(env.Out)
	format := v.Out.Format
	if !interactive && (format == "table" || format == "wide" || format == "json") {
		format = "jsonl"
	}
	if err != nil {
		if !interactive {
			env.Say("%v", err)
			return nil
		}
		s = &Result{
			Value: map[string]string{"error": err.Error()},
			Text:  func(p *term.Page) { p.Linef("%v", err) }, Names: func() []string { return nil },
		}
	}
	out, err := env.Render(format, s.Value, s.Text, s.Names)
	if err != nil {
		return err
	}
	if interactive {
		out = append([]byte("\x1b[H\x1b[2J"), out...)
	}
	_, err = env.Out.Write(out)
	return err
}
