package actorcmd

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Call returns the command 'call'.
func Call(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var out cli.Output
	var idempotencyKey string
	var maxLag time.Duration
	var receipt bool
	live := &liveCall{env: env, out: &out}
	c := &cobra.Command{
		Use:   "call KIND/KEY METHOD [JSON|@FILE|-]",
		Short: "Call one method of an actor",
		Long: `Sends a JSON request, by default {}, and prints the reply as JSON. 64-bit
integers are strings in replies.

Each call has an idempotency key, so it takes effect at most once even if
several nodes are tried. Set the key yourself to retry a call safely later. If
a call times out, 'ringmaster outcome' tells whether it ran.

With --max-lag, any replica may answer a query from state up to that age, even
while the master is unreachable.

With --live, a query's reply is printed again whenever it changes, until
interrupted; -o jsonl omits the times. --until waits for a reply that meets a
filter. Neither has a time limit unless --timeout is set. If the node goes
down, both continue at the next address of --addr.`,
		Example: `  ringmaster call counter/alice Add '{"delta":1}'
  ringmaster call counter/alice Get --max-lag 500ms -r
  ringmaster call counter/alice Get --live
  ringmaster call counter/alice Get --until 'value >= 3' --timeout 1m
  ringmaster call register/motd Write @motd.json
  ringmaster call counter/alice Add '{"delta":1}' --idempotency-key order-42`,
		Args: cli.Between(2, 3, "KIND/KEY METHOD [JSON|@FILE|-]"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := out.Check(); err != nil {
				return err
			}
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			body := ""
			if len(args) == 3 {
				body, err = env.RequestBody(args[2])
				if err != nil {
					return err
				}
			}
			path := nodeapi.ActorPath(kind, key) + "/" + url.PathEscape(args[1])
			if live.wanted(c) {
				return withKindHint(live.run(c, r, path, body), kind)
			}
			if idempotencyKey == "" {
				idempotencyKey = rand.Text()
			}
			nodes, err := r.NewClient()
			if err != nil {
				return err
			}
			defer nodes.Close()
			headers := map[string]string{
				apitypes.HeaderIdempotencyKey: idempotencyKey,
				apitypes.HeaderRequestTimeout: r.Timeout.String(),
			}
			if maxLag > 0 {
				headers[apitypes.HeaderRead] = cli.StaleRead(maxLag)
			}
			header, reply, err := nodes.Command(c.Context(), http.MethodPost, path, body, headers)
			if err != nil {
				return withOutcomeHint(env, withKindHint(err, kind), kind, args, idempotencyKey)
			}
			if receipt || out.Format == "wide" {
				env.Say("%s", receiptText(header))
			}
			return printReply(env, &out, reply)
		},
		ValidArgsFunction: env.CompleteCall,
	}
	cli.RemoteFlags(c, &r, cli.CallTimeout, "request timeout")
	out.AddFlags(c)
	c.Flags().StringVar(&idempotencyKey, "idempotency-key", "", "idempotency key for safe retries; default: random")
	c.Flags().DurationVar(&maxLag, "max-lag", 0, "accept stale reads up to this age from any replica; queries only")
	c.Flags().BoolVarP(&receipt, "receipt", "r", false, "print to stderr which node answered")
	live.addFlags(c)
	return c
}

// actorOf splits KIND/KEY.
func actorOf(text string) (kind, key string, err error) {
	kind, key, ok := strings.Cut(text, "/")
	if !ok || kind == "" || key == "" {
		return "", "", exit.Errorf(exit.Usage, "%q is not an actor; use KIND/KEY, such as counter/alice", text)
	}
	return kind, key, nil
}

// receiptText describes the node and log entry of a reply.
func receiptText(header http.Header) string {
	node := cmp.Or(header.Get(apitypes.HeaderNode), "a replica without a master")
	text := fmt.Sprintf("answered by %s: partition %s, term %s, index %s", node, header.Get(apitypes.HeaderPartition),
		header.Get(apitypes.HeaderTerm), header.Get(apitypes.HeaderIndex))
	if version := header.Get(apitypes.HeaderVersion); version != "" {
		text += ", version " + version
	}
	lag := header.Get(apitypes.HeaderLag)
	if d, err := time.ParseDuration(lag); err == nil && d > time.Second {
		lag = d.Round(100 * time.Millisecond).String()
	}
	switch lag {
	case "":
	case "0ms":
		text += ", less than 1ms old"
	default:
		text += ", at most " + lag + " old"
	}
	return text
}

// withOutcomeHint adds the command that resolves an unknown outcome. Queries have no
// outcome.
func withOutcomeHint(env *cli.Env, err error, kind string, args []string, idempotencyKey string) error {
	if exit.Code(err) != exit.Deadline {
		return err
	}
	p, _ := errors.AsType[*nodeapi.ProblemError](err)
	advice := "if it was a command, check its outcome"
	if b := env.Behavior(kind); b != nil {
		advice = "check its outcome"
		if m, ok := b.Method(args[1]); ok && m.Query {
			return err
		}
	}
	if p != nil && p.Committed {
		advice = "do not repeat it; confirm its outcome"
	}
	return exit.With(exit.Deadline, fmt.Errorf("%w\n  %s: ringmaster outcome %s %s --idempotency-key %s",
		err, advice, term.Quote(args[0]), term.Quote(args[1]), term.Quote(idempotencyKey)))
}

// printReply prints a reply on one line unless another format is set.
func printReply(env *cli.Env, out *cli.Output, reply []byte) error {
	line := strings.TrimSpace(string(reply))
	format := out.Format
	if format == "table" || format == "wide" || format == "name" {
		format = "jsonl"
	}
	text, err := env.Render(format, json.RawMessage(line), nil, nil)
	if err != nil {
		return fmt.Errorf("the reply is not JSON: %w", err)
	}
	_, err = env.Out.Write(text)
	return err
}

// withKindHint adds the command that shows the kinds or the methods of a kind.
func withKindHint(err error, kind string) error {
	var p *nodeapi.ProblemError
	if !errors.As(err, &p) || (p.Code != "invalid" && p.Code != "not_found") {
		return err
	}
	hint := "ringmaster kinds"
	if p.Code == "invalid" {
		hint += " describe " + term.Quote(kind)
	}
	return exit.With(p.CommandExitCode(), fmt.Errorf("%w\n  see: %s", err, hint))
}

// Outcome returns the command 'outcome'.
func Outcome(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var out cli.Output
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

If the call has not run yet, it may still be on its way. So that the answer
stays true, this command fences such a call: the cluster will refuse it if it
arrives. For a call made more than an hour ago, pass its age with --age.`,
		Example: "  ringmaster outcome counter/alice Add --idempotency-key order-42",
		Args:    cli.Between(2, 2, "KIND/KEY METHOD"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			if err := out.Check(); err != nil {
				return err
			}
			if idempotencyKey == "" {
				return exit.Errorf(exit.Usage, "--idempotency-key is missing; it identifies the call")
			}
			nodes, err := r.NewClient()
			if err != nil {
				return err
			}
			defer nodes.Close()
			query := url.Values{"method": {args[1]}}
			if age > 0 {
				query.Set("age", age.String())
			}
			path := "/v1/outcome/" + strings.TrimPrefix(nodeapi.ActorPath(kind, key), "/v1/actors/") + "?" + query.Encode()
			outcome, err := nodeapi.Ask[apitypes.OutcomeView](c.Context(), nodes, http.MethodPost, path, map[string]string{
				apitypes.HeaderIdempotencyKey: idempotencyKey, apitypes.HeaderRequestTimeout: r.Timeout.String(),
			})
			if err != nil {
				return withKindHint(err, kind)
			}
			return env.Print(&out, outcome, func(p *term.Page) { outcomeText(p, &outcome) }, cli.Name(outcome.State))
		},
		ValidArgsFunction: env.CompleteCall,
	}
	cli.RemoteFlags(c, &r, cli.CallTimeout, "request timeout")
	out.AddFlags(c)
	c.Flags().StringVar(&idempotencyKey, "idempotency-key", "", "idempotency key of the call")
	c.Flags().DurationVar(&age, "age", 0, "time since the call was made")
	return c
}

func outcomeText(p *term.Page, o *apitypes.OutcomeView) {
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
	p.Linef("%s", text)
}
