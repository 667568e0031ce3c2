package actorcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/messages"
)

// upgradeFailuresShown limits the actors that a result names.
const upgradeFailuresShown = 20

// upgradeResult is what 'actor upgrade' prints.
type upgradeResult struct {
	Kind    string `json:"kind"`
	Version uint64 `json:"version"`
	// ExpireAfter is set if the kind expires. Every actor then needs a visit.
	ExpireAfter string `json:"expire_after,omitempty"`
	DryRun      bool   `json:"dry_run"`
	// Actors were listed, and Older of them had an older version.
	Actors   int `json:"actors"`
	Older    int `json:"older"`
	Upgraded int `json:"upgraded"`
	// Failed actors are unchanged. Failures has the first of them.
	Failed   int              `json:"failed"`
	Failures []upgradeFailure `json:"failures,omitempty"`
}

type upgradeFailure struct {
	Key   string `json:"key"`
	Error string `json:"error"`
}

func upgradeCommand(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var out cli.Output
	var yes bool
	u := &upgrader{env: env}
	c := &cobra.Command{
		Use:   "upgrade KIND",
		Short: "Apply a behavior's upgrades and expiry to all stored actors",
		Long: `Runs the upgrade functions on every actor that an older version of its
behavior wrote, and stores the result, so that indexes and exports see the new
fields. Older programs can't serve these actors afterwards.

If the kind declares an expiry, the command also applies it to actors that
were stored before the kind had one. Their time until expiry starts now.

No handler runs, and the cluster keeps serving. After an interruption, run the
command again.`,
		Example: "  ringmaster actor upgrade user --dry-run\n  ringmaster actor upgrade user --yes",
		Args:    cli.Between(1, 1, "one kind"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := out.Check(); err != nil {
				return err
			}
			if u.parallel < 1 || u.parallel > 1024 {
				return exit.Errorf(exit.Usage, "--parallel is %d; use 1 to 1024", u.parallel)
			}
			kind, err := deployedKind(c.Context(), &r, args[0])
			if err != nil {
				return err
			}
			u.result.Kind, u.result.Version, u.result.ExpireAfter = kind.Kind, kind.Version, kind.ExpireAfter
			if !yes && !u.result.DryRun {
				return exit.Errorf(exit.Usage, "%s; see what would change with --dry-run, or confirm with --yes", upgradeWarning(kind))
			}
			nodes, err := r.Dial(c.Context())
			if err != nil {
				return err
			}
			defer nodes.Close()
			u.timeout = r.Timeout
			if err := u.run(c.Context(), nodes); err != nil {
				return fmt.Errorf("%w\n  %s upgraded so far; run the command again to continue",
					err, term.Quantity(u.result.Upgraded, "actor"))
			}
			if err := env.Print(&out, &u.result, u.result.text, cli.Name(kind.Kind)); err != nil || u.result.Failed == 0 {
				return err
			}
			return exit.Errorf(exit.Failed, "%s could not be upgraded; fix the cause and run the command again",
				term.Quantity(u.result.Failed, "actor"))
		},
		ValidArgsFunction: env.CompleteKinds,
	}
	cli.RemoteFlags(c, &r, 30*time.Second, "time limit for each actor")
	out.AddFlags(c)
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	c.Flags().BoolVar(&u.result.DryRun, "dry-run", false, "only count the actors of older versions")
	c.Flags().IntVar(&u.parallel, "parallel", 64, "number of actors to upgrade concurrently")
	return c
}

func upgradeWarning(kind *apitypes.KindView) string {
	warning := fmt.Sprintf("this stores every %s with version %d, which older versions of the behavior can't serve",
		kind.Kind, kind.Version)
	if kind.ExpireAfter == "" {
		return warning
	}
	expires := fmt.Sprintf("each %s that gets no command for %s will be deleted", kind.Kind, term.ShortDuration(kind.ExpireAfter))
	if kind.Version == 1 {
		return expires
	}
	return warning + ", and " + expires
}

// deployedKind returns a kind on which all nodes that answer agree.
func deployedKind(ctx context.Context, r *nodeapi.Remote, name string) (*apitypes.KindView, error) {
	nodes, err := r.NewClient()
	if err != nil {
		return nil, err
	}
	defer nodes.Close()
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	first, err := nodeapi.Get[apitypes.KindsView](ctx, nodes, "/v1/kinds")
	if err != nil {
		return nil, err
	}
	kind, err := findKind(&first, name)
	if err != nil {
		return nil, err
	}
	status, err := nodeapi.Get[apitypes.Status](ctx, nodes, "/v1/status")
	if err != nil {
		return nil, err
	}
	for _, m := range status.Members {
		var other *apitypes.KindsView
		if m.State == "alive" && m.APIAddress != "" {
			other = nodeapi.GetFrom[apitypes.KindsView](ctx, nodes, nodehttp.AddressOf(&m), "/v1/kinds")
		}
		if other == nil {
			continue // each master checks its version too
		}
		if k, err := findKind(other, name); err != nil || k.Version != kind.Version || k.ExpireAfter != kind.ExpireAfter {
			return nil, exit.Errorf(exit.Unavailable, "%s and %s run different releases of %s; finish the rollout first",
				first.Node, m.Name, name)
		}
	}
	return kind, nil
}

// upgrader visits the actors of a kind.
type upgrader struct {
	env      *cli.Env
	parallel int
	timeout  time.Duration

	mu     sync.Mutex
	result upgradeResult
}

// totalText returns the size of a kind for the line of progress, or nothing if the count fails or takes long.
func totalText(ctx context.Context, nodes actors.Directory, kind string) string {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	total, err := nodes.CountActors(ctx, kind, "")
	if err != nil {
		return ""
	}
	return " of about " + term.Thousands(int64(total))
}

// run ends at the first error that is not about a single actor.
func (u *upgrader) run(ctx context.Context, nodes actors.Directory) error {
	kind, version := u.result.Kind, u.result.Version
	total := totalText(ctx, nodes, kind)
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(u.parallel)
	progress := u.env.Progress()
	defer progress.Clear()
	for a, err := range actors.List(ctx, nodes, kind, "") {
		err = cmp.Or(err, ctx.Err())
		if err != nil {
			return cmp.Or(calls.Wait(), err)
		}
		older := max(a.GetBehaviorVersion(), 1) < version
		u.mu.Lock()
		u.result.Actors++
		if older {
			u.result.Older++
		}
		progress.Update(fmt.Sprintf("%s%s actors; %s upgraded, %d failed", term.Thousands(int64(u.result.Actors)),
			total, term.Thousands(int64(u.result.Upgraded)), u.result.Failed))
		u.mu.Unlock()
		if !u.result.DryRun && (a.GetBehaviorVersion() != version || u.result.ExpireAfter != "") {
			calls.Go(func() error { return u.upgrade(ctx, nodes, a.GetKey()) })
		}
	}
	return calls.Wait()
}

func (u *upgrader) upgrade(ctx context.Context, nodes actors.Client, key string) error {
	ctx, cancel := context.WithTimeout(ctx, u.timeout)
	defer cancel()
	request, err := proto.Marshal(&messages.PutStep{BehaviorVersion: u.result.Version})
	if err != nil {
		return err
	}
	var result messages.PutResult
	reply, err := nodes.Invoke(ctx,
		actors.Invocation{Actor: actors.ActorID{Kind: u.result.Kind, Key: key}, Method: messages.MethodUpgrade, Payload: request})
	if err == nil {
		err = proto.Unmarshal(reply, &result)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if e, ok := errors.AsType[*actors.Error](err); ok && e.Code == actors.CodeFailed {
		u.result.Failed++
		if u.result.Failed <= upgradeFailuresShown {
			u.result.Failures = append(u.result.Failures, upgradeFailure{key, e.Message})
		}
		return nil
	}
	if result.GetStateChanged() {
		u.result.Upgraded++
	}
	return err
}

func (r *upgradeResult) text(p *term.Page) {
	all := term.Quantity(r.Actors, "actor")
	if r.DryRun {
		p.Linef("would upgrade %s of %s to version %d", term.Thousands(int64(r.Older)), all, r.Version)
	} else {
		p.Linef("upgraded %s of %s to version %d", term.Thousands(int64(r.Upgraded)), all, r.Version)
	}
	switch period := term.ShortDuration(r.ExpireAfter); {
	case r.ExpireAfter == "":
	case r.DryRun:
		p.Linef("all would expire after %s without a command", period)
	case r.Failed > 0:
		p.Linef("all but those that failed expire after %s without a command", period)
	default:
		p.Linef("all expire after %s without a command", period)
	}
	for _, f := range r.Failures {
		p.Linef("  %s", f.Error)
	}
	if more := r.Failed - len(r.Failures); more > 0 {
		p.Linef("  and %s more", term.Thousands(int64(more)))
	}
}
