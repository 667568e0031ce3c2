package cmd

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
)

// headers returns the request headers of a view.
func (v *view) headers(maxLag time.Duration) map[string]string {
	h := map[string]string{api.HeaderRequestTimeout: v.remote.timeout.String()}
	if maxLag > 0 {
		h[api.HeaderRead] = staleRead(maxLag)
	}
	return h
}

func (a *app) actorsCommand() *cobra.Command {
	var v view
	var maxLag time.Duration
	var prefix, after string
	var where []string
	var limit int
	var count, partial bool
	c := &cobra.Command{
		Use:   "actors [KIND]",
		Short: "List actors of a kind, or count actors per kind",
		Long: `Lists the actors of a kind by key, one page at a time. Without a kind, counts
the actors of every kind. This activates no actor.

--where selects actors by indexed fields (see 'ringmaster indexes'). It
compares with =, <, <=, >, >= or "starts with", and joins conditions with
"and".`,
		Example: "  ringmaster actors\n  ringmaster actors counter --prefix user-\n  ringmaster actors counter --count\n  ringmaster actors counter -o name --limit 1000\n  ringmaster actors user --where 'country = NZ and age >= 18'",
		Args:    between(0, 1, "no arguments, or one kind"),
		RunE: func(c *cobra.Command, args []string) error {
			if limit < 1 || limit > directory.ListLimitMax {
				return exitf(ExitUsage, "--limit %d: use 1 to %d", limit, directory.ListLimitMax)
			}
			if len(where) > 0 && len(args) == 0 {
				return exitf(ExitUsage, "--where needs a kind: ringmaster actors KIND --where FILTER")
			}
			return v.run(c.Context(), a, func(ctx context.Context, c *apiClient) (*shown, error) {
				query := url.Values{"prefix": {prefix}}
				if len(where) > 0 {
					query.Set("where", strings.Join(where, " and "))
				}
				if partial {
					query.Set("partial", "true")
				}
				switch {
				case len(args) == 0:
					return a.countKinds(ctx, c, query, v.headers(maxLag))
				case count:
					return a.countActors(ctx, c, args[0], query, v.headers(maxLag))
				}
				query.Set("after", after)
				query.Set("limit", strconv.Itoa(limit))
				list, err := ask[api.ListView](ctx, c, http.MethodGet, "/v1/actors/"+url.PathEscape(args[0])+"?"+query.Encode(), v.headers(maxLag))
				if err != nil {
					return nil, withListHint(err, args[0], query)
				}
				a.warnPartial(list.Lacks)
				return &shown{value: list, text: func(p *page) { listText(p, &list) }, names: func() []string { return listNames(&list) }}, nil
			})
		},
		ValidArgsFunction: a.completeKinds,
	}
	v.flags(c)
	c.Flags().StringVar(&prefix, "prefix", "", "only keys with this prefix")
	c.Flags().StringArrayVar(&where, "where", nil, "only actors whose indexed fields match this `filter`")
	c.Flags().StringVar(&after, "after", "", "continue after this key or cursor, to get the next page")
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of actors to list")
	c.Flags().BoolVar(&partial, "partial", false, "leave out partitions that lost all replicas, instead of failing")
	c.Flags().BoolVar(&count, "count", false, "print only the number of actors")
	c.Flags().DurationVar(&maxLag, "max-lag", 0, "accept stale reads up to this age from any replica")
	return c
}

// warnPartial names the partitions that a result lacks, whatever the output format.
func (a *app) warnPartial(lacks string) {
	if lacks != "" {
		a.say("warning: the result lacks the actors of the lost %s", lacks)
	}
}

// withListHint adds a hint to the error of a list. Errors of filters have their own advice.
func withListHint(err error, kind string, query url.Values) error {
	if query.Has("where") {
		return err
	}
	return withKindHint(err, kind)
}

func listNames(list *api.ListView) []string {
	var names []string
	for _, l := range list.Actors {
		names = append(names, list.Kind+"/"+l.Key)
	}
	return names
}

func listText(p *page, list *api.ListView) {
	if len(list.Actors) == 0 {
		p.linef("no matching actors of kind %s", list.Kind)
		return
	}
	var rows [][]string
	for _, l := range list.Actors {
		row := []string{l.Key, strconv.FormatUint(l.Version, 10), sizeText(l.StateBytes), strconv.FormatUint(l.BehaviorVersion, 10)}
		if l.IndexedValues != nil {
			for _, value := range l.Values {
				row = append(row, valueCell(value))
			}
		}
		rows = append(rows, row)
	}
	header := []string{"KEY", "VERSION", "STATE", "BEHAVIOR"}
	if list.Index == "" {
		p.table(header, rows)
	} else {
		p.table(append(header, strings.Split(strings.ToUpper(list.Index), ",")...), rows)
		p.linef("at most %d ms old", list.MaxAgeMillis)
	}
	if list.Next != "" {
		p.linef("more actors: --after %s", quoted(list.Next))
	}
}

func sizeText(bytes uint64) string {
	switch {
	case bytes >= 1<<30:
		return fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30))
	case bytes >= 1<<20:
		return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
	case bytes >= 1<<10:
		return fmt.Sprintf("%.1f KiB", float64(bytes)/(1<<10))
	}
	return fmt.Sprintf("%d B", bytes)
}

func askCount(ctx context.Context, c *apiClient, kind string, query url.Values, headers map[string]string) (api.CountView, error) {
	query.Set("count", "true")
	return ask[api.CountView](ctx, c, http.MethodGet, "/v1/actors/"+url.PathEscape(kind)+"?"+query.Encode(), headers)
}

func (a *app) countActors(ctx context.Context, c *apiClient, kind string, query url.Values, headers map[string]string) (*shown, error) {
	n, err := askCount(ctx, c, kind, query, headers)
	if err != nil {
		return nil, withListHint(err, kind, query)
	}
	a.warnPartial(n.Lacks)
	text := strconv.FormatUint(n.Count, 10)
	return &shown{value: n, text: func(p *page) { p.linef("%s", text) }, names: func() []string { return []string{text} }}, nil
}

func (a *app) countKinds(ctx context.Context, c *apiClient, query url.Values, headers map[string]string) (*shown, error) {
	kinds, err := get[api.KindsView](ctx, c, "/v1/kinds")
	if err != nil {
		return nil, err
	}
	_, views, err := c.views(ctx)
	if err != nil {
		return nil, err
	}
	leftover := map[string]bool{}
	for _, v := range views {
		for _, kind := range v.LeftoverKinds {
			leftover[kind] = true
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(leftover)) {
		kinds.Kinds = append(kinds.Kinds, api.KindView{Kind: kind})
	}
	counts := []api.CountView{}
	var names []string
	var rows [][]string
	for _, k := range kinds.Kinds {
		n, err := askCount(ctx, c, k.Kind, query, headers)
		if leftover[k.Kind] && isProblem(err) {
			continue // its last actor was just deleted, or the caller may not list it
		}
		if err != nil {
			return nil, err
		}
		if leftover[k.Kind] {
			a.say("no node serves the kind %s; see 'ringmaster status'", k.Kind)
		}
		counts = append(counts, n)
		names = append(names, k.Kind)
		rows = append(rows, []string{k.Kind, strconv.FormatUint(n.Count, 10)})
	}
	if len(counts) > 0 {
		a.warnPartial(counts[0].Lacks)
	}
	return &shown{value: counts, text: func(p *page) { p.table([]string{"KIND", "ACTORS"}, rows) }, names: func() []string { return names }}, nil
}

func (a *app) actorCommand() *cobra.Command {
	c := &cobra.Command{
		Use:     "actor",
		Short:   "Inspect or delete an actor",
		Example: "  ringmaster actor inspect counter/alice\n  ringmaster actor history counter/alice\n  ringmaster actor delete counter/alice --yes",
		Args:    knownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.inspectCommand(), a.historyCommand(), a.deleteCommand())
	return c
}

func (a *app) inspectCommand() *cobra.Command {
	var v view
	var maxLag time.Duration
	c := &cobra.Command{
		Use:     "inspect KIND/KEY",
		Short:   "Show an actor's committed state, timers, buckets and pending sends",
		Long:    "Shows the committed state of an actor without activating it.",
		Example: "  ringmaster actor inspect counter/alice\n  ringmaster actor inspect counter/alice -o json\n  ringmaster actor inspect counter/alice -w",
		Args:    between(1, 1, "one actor, KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			return v.run(c.Context(), a, func(ctx context.Context, c *apiClient) (*shown, error) {
				actor, err := ask[api.ActorView](ctx, c, http.MethodGet, actorPath(kind, key), v.headers(maxLag))
				if err != nil {
					return nil, err
				}
				return &shown{value: actor, text: func(p *page) { actorText(p, &actor) }, names: func() []string { return []string{args[0]} }}, nil
			})
		},
		ValidArgsFunction: a.completeActor,
	}
	v.flags(c)
	c.Flags().DurationVar(&maxLag, "max-lag", 0, "accept stale reads up to this age from any replica")
	return c
}

func actorText(p *page, actor *api.ActorView) {
	p.linef("%s/%s  version %d, behavior version %d, partition %d, state %s", actor.Kind, actor.Key, actor.Version,
		actor.BehaviorVersion, actor.Partition, sizeText(uint64(actor.StateBytes)))
	if actor.Note != "" {
		p.linef("  %s", actor.Note)
		p.data("  " + actor.Payload)
	}
	if len(actor.State) > 0 {
		var state bytes.Buffer
		if json.Indent(&state, actor.State, "  ", "  ") == nil {
			p.data("  " + state.String())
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
		p.linef("")
		p.table([]string{"TIMER", "DUE", "METHOD", "EVERY", "MISSED", "REQUEST"}, rows)
	}
	if len(actor.Buckets) > 0 {
		var rows [][]string
		for _, b := range actor.Buckets {
			entries := strconv.FormatUint(b.Entries, 10)
			if b.More {
				entries = "more than " + entries
			}
			rows = append(rows, []string{b.Bucket, entries})
		}
		p.linef("")
		p.table([]string{"BUCKET", "ENTRIES"}, rows)
	}
	if len(actor.Sends) > 0 {
		var rows [][]string
		for _, s := range actor.Sends {
			rows = append(rows, []string{s.To, s.Method, s.Since.Format(time.RFC3339), strconv.FormatUint(uint64(s.Attempts), 10), s.Error})
		}
		p.linef("")
		p.table([]string{"PENDING SEND TO", "METHOD", "SINCE", "ATTEMPTS", "ERROR"}, rows)
		if more := actor.SendsTotal - uint64(len(actor.Sends)); more > 0 {
			p.linef("and %d more", more)
		}
	}
}

func (a *app) deleteCommand() *cobra.Command {
	var r remote
	var out output
	var yes bool
	var idempotencyKey string
	c := &cobra.Command{
		Use:   "delete KIND/KEY",
		Short: "Delete an actor with its state, buckets and timers",
		Long: `Permanently deletes an actor with its state, buckets and timers. Messages that
it has already sent are still delivered. The next command to the same key
creates a new actor.`,
		Example: "  ringmaster actor delete counter/alice --yes",
		Args:    between(1, 1, "one actor, KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			if err := out.check(); err != nil {
				return err
			}
			if !yes {
				return exitf(ExitUsage, "this permanently deletes %s with its state, buckets and timers; confirm with --yes", args[0])
			}
			if idempotencyKey == "" {
				idempotencyKey = rand.Text()
			}
			nodes, err := r.client()
			if err != nil {
				return err
			}
			defer nodes.close()
			_, _, err = nodes.command(c.Context(), http.MethodDelete, actorPath(kind, key), "", map[string]string{
				api.HeaderIdempotencyKey: idempotencyKey, api.HeaderRequestTimeout: r.timeout.String(),
			})
			if codeOf(err) == ExitDeadline {
				return exitf(ExitDeadline, "%w\n  it is safe to repeat it with --idempotency-key %s", err, quoted(idempotencyKey))
			} else if err != nil {
				return err
			}
			gone := api.DeleteView{Kind: kind, Key: key, Deleted: true}
			return a.print(&out, gone, func(p *page) { p.linef("deleted %s", args[0]) }, func() []string { return []string{args[0]} })
		},
		ValidArgsFunction: a.completeActor,
	}
	r.flags(c, callTimeout, "request timeout")
	out.flags(c)
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	c.Flags().StringVar(&idempotencyKey, "idempotency-key", "", "idempotency key for safe retries; default: random")
	return c
}

// completeActor completes KIND/.
func (a *app) completeActor(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var words []string
	for _, b := range a.behaviors {
		words = append(words, b.Kind()+"/")
	}
	return words, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

func (a *app) outcomeCommand() *cobra.Command {
	var r remote
	var out output
	var idempotencyKey string
	var age time.Duration
	c := &cobra.Command{
		Use:   "outcome KIND/KEY METHOD",
		Short: "Resolve the outcome of a call that timed out",
		Long: `Resolves a call by its idempotency key. The outcome is one of:

  committed  the call took effect; its reply is printed
  rejected   the behavior rejected the call
  fenced     the call did not run and never will
  forgotten  the call is too old to be known

This command fences a call that has not run yet. For a call made more than an
hour ago, pass its age with --age.`,
		Example: "  ringmaster outcome counter/alice Add --idempotency-key order-42",
		Args:    between(2, 2, "KIND/KEY METHOD"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			if err := out.check(); err != nil {
				return err
			}
			if idempotencyKey == "" {
				return exitf(ExitUsage, "--idempotency-key is missing; it identifies the call")
			}
			nodes, err := r.client()
			if err != nil {
				return err
			}
			defer nodes.close()
			query := url.Values{"method": {args[1]}}
			if age > 0 {
				query.Set("age", age.String())
			}
			path := "/v1/outcome/" + strings.TrimPrefix(actorPath(kind, key), "/v1/actors/") + "?" + query.Encode()
			outcome, err := ask[api.OutcomeView](c.Context(), nodes, http.MethodPost, path, map[string]string{
				api.HeaderIdempotencyKey: idempotencyKey, api.HeaderRequestTimeout: r.timeout.String(),
			})
			if err != nil {
				return withKindHint(err, kind)
			}
			return a.print(&out, outcome, func(p *page) { outcomeText(p, &outcome) }, func() []string { return []string{outcome.State} })
		},
		ValidArgsFunction: a.completeCall,
	}
	r.flags(c, callTimeout, "request timeout")
	out.flags(c)
	c.Flags().StringVar(&idempotencyKey, "idempotency-key", "", "idempotency key of the call")
	c.Flags().DurationVar(&age, "age", 0, "time since the call was made")
	return c
}

func outcomeText(p *page, o *api.OutcomeView) {
	text := o.State
	switch {
	case o.Rejection != nil:
		text += fmt.Sprintf(" (%s): %s", o.Rejection.Code, o.Rejection.Message)
	case len(o.Reply) > 0:
		text += ": " + string(o.Reply)
	}
	if o.Note != "" {
		text += ": " + o.Note
	}
	p.linef("%s", text)
}

// kindOrActor splits KIND or KIND/KEY.
func kindOrActor(text string) (kind, key string, err error) {
	kind, key, hasKey := strings.Cut(text, "/")
	if err := actors.ValidateKind(kind); err != nil {
		return "", "", exitf(ExitUsage, "%q is neither KIND nor KIND/KEY: %w", text, err)
	}
	if hasKey && key == "" {
		return "", "", exitf(ExitUsage, "%q: the key is missing; use KIND/KEY, or KIND for all actors of the kind", text)
	}
	return kind, key, nil
}

// isProblem reports whether a node returned an error that other nodes would return too.
func isProblem(err error) bool {
	var p *problemError
	return errors.As(err, &p) && p.status < http.StatusInternalServerError && p.status != http.StatusTooManyRequests
}
