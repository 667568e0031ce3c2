package cmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/files"
)

// callTimeout is longer than a failover takes.
const callTimeout = 5 * time.Second

func (a *app) callCommand() *cobra.Command {
	var r remote
	var out output
	var idempotencyKey string
	var maxLag time.Duration
	var receipt bool
	c := &cobra.Command{
		Use:   "call KIND/KEY METHOD [JSON|@FILE|-]",
		Short: "Call one method of an actor",
		Long: `Sends a JSON request, by default {}, and prints the reply as JSON. 64-bit
integers are strings in replies.

Each call has an idempotency key, so it takes effect at most once even if
several nodes are tried. Set the key yourself to retry a call safely later. If
a call times out, 'ringmaster outcome' tells whether it ran.

With --max-lag, any replica may answer a query from state up to that age, even
while the master is unreachable.`,
		Example: `  ringmaster call counter/alice Add '{"delta":1}'
  ringmaster call counter/alice Get --max-lag 500ms -r
  ringmaster call register/motd Write @motd.json
  ringmaster call counter/alice Add '{"delta":1}' --idempotency-key order-42`,
		Args: between(2, 3, "KIND/KEY METHOD [JSON|@FILE|-]"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := out.check(); err != nil {
				return err
			}
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			body := ""
			if len(args) == 3 {
				if body, err = a.requestBody(args[2]); err != nil {
					return err
				}
			}
			if idempotencyKey == "" {
				idempotencyKey = rand.Text()
			}
			nodes, err := r.client()
			if err != nil {
				return err
			}
			defer nodes.close()
			headers := map[string]string{
				api.HeaderIdempotencyKey: idempotencyKey,
				api.HeaderRequestTimeout: r.timeout.String(),
			}
			if maxLag > 0 {
				headers[api.HeaderRead] = staleRead(maxLag)
			}
			header, reply, err := nodes.command(c.Context(), http.MethodPost, actorPath(kind, key)+"/"+url.PathEscape(args[1]), body, headers)
			if err != nil {
				return a.withOutcomeHint(withKindHint(err, kind), kind, args, idempotencyKey)
			}
			if receipt || out.format == "wide" {
				a.say("%s", receiptText(header))
			}
			return a.printReply(&out, reply)
		},
		ValidArgsFunction: a.completeCall,
	}
	r.flags(c, callTimeout, "request timeout")
	out.flags(c)
	c.Flags().StringVar(&idempotencyKey, "idempotency-key", "", "idempotency key for safe retries; default: random")
	c.Flags().DurationVar(&maxLag, "max-lag", 0, "accept stale reads up to this age from any replica; queries only")
	c.Flags().BoolVarP(&receipt, "receipt", "r", false, "print to stderr which node answered")
	return c
}

// actorOf splits KIND/KEY.
func actorOf(text string) (kind, key string, err error) {
	kind, key, ok := strings.Cut(text, "/")
	if !ok || kind == "" || key == "" {
		return "", "", exitf(ExitUsage, "%q is not an actor; use KIND/KEY, such as counter/alice", text)
	}
	return kind, key, nil
}

// actorPath is the URL path of an actor. The key "watch" is escaped, because the path of a
// kind's watch would be the same.
func actorPath(kind, key string) string {
	escaped := url.PathEscape(key)
	if key == "watch" {
		escaped = "%77atch"
	}
	return "/v1/actors/" + url.PathEscape(kind) + "/" + escaped
}

// staleRead is the header value that allows any replica to answer.
func staleRead(maxLag time.Duration) string {
	return "stale; max-lag=" + maxLag.String()
}

// receiptText describes the node and log entry of a reply.
func receiptText(header http.Header) string {
	node := cmp.Or(header.Get(api.HeaderNode), "a replica without a master")
	text := fmt.Sprintf("answered by %s: partition %s, term %s, index %s", node, header.Get(api.HeaderPartition),
		header.Get(api.HeaderTerm), header.Get(api.HeaderIndex))
	if version := header.Get(api.HeaderVersion); version != "" {
		text += ", version " + version
	}
	lag := header.Get(api.HeaderLag)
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
func (a *app) withOutcomeHint(err error, kind string, args []string, idempotencyKey string) error {
	if codeOf(err) != ExitDeadline {
		return err
	}
	p, _ := errors.AsType[*problemError](err)
	advice := "if it was a command, check its outcome"
	if b := a.behavior(kind); b != nil {
		advice = "check its outcome"
		if m, ok := b.Method(args[1]); ok && m.Query {
			return err
		}
	}
	if p != nil && p.Committed {
		advice = "do not repeat it; confirm its outcome"
	}
	return &exitError{ExitDeadline, fmt.Errorf("%w\n  %s: ringmaster outcome %s %s --idempotency-key %s", err, advice, quoted(args[0]), quoted(args[1]), quoted(idempotencyKey))}
}

// printReply prints a reply on one line unless another format is set.
func (a *app) printReply(out *output, reply []byte) error {
	line := strings.TrimSpace(string(reply))
	format := out.format
	if format == "table" || format == "wide" || format == "name" {
		format = "jsonl"
	}
	text, err := a.render(format, json.RawMessage(line), nil, nil)
	if err != nil {
		return fmt.Errorf("the reply is not JSON: %w", err)
	}
	_, err = a.streams.Out.Write(text)
	return err
}

// requestBodyMax limits a request from a file or stdin. It is above the limit of any node.
const requestBodyMax = 64 << 20

// requestBody returns the request of an argument: JSON, @FILE, or - for standard input.
func (a *app) requestBody(arg string) (string, error) {
	in := a.streams.In
	switch name, isFile := strings.CutPrefix(arg, "@"); {
	case isFile:
		f, err := os.Open(name)
		if err != nil {
			return "", exitf(ExitUsage, "cannot read the request: %w", err)
		}
		defer f.Close()
		in = f
	case arg != "-":
		return arg, checkTyped(arg)
	}
	text, err := io.ReadAll(io.LimitReader(files.Text(in), requestBodyMax))
	switch {
	case err != nil:
		return "", exitf(ExitUsage, "cannot read the request: %w", err)
	case len(bytes.TrimSpace(text)) == 0:
		return "", exitf(ExitUsage, "%s is empty; use {} for a request without fields", arg)
	case !utf8.Valid(text):
		return "", exitf(ExitUsage, "%s is not UTF-8", arg)
	}
	if err := checkJSON(text); err != nil {
		return "", exitf(ExitUsage, "%s is not JSON: %w", arg, err)
	}
	return string(text), nil
}

// checkJSON returns a syntax error with its line.
func checkJSON(text []byte) error {
	err := json.Unmarshal(text, new(any))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		before := text[:min(int(syntax.Offset), len(text))]
		return fmt.Errorf("line %d: %w", 1+bytes.Count(before, []byte("\n")), err)
	}
	return err
}

// checkTyped explains a request on the command line that is not JSON. Usually the shell has
// removed its quotes.
func checkTyped(request string) error {
	err := checkJSON([]byte(request))
	if err == nil || strings.TrimSpace(request) == "" {
		return nil
	}
	return exitf(ExitUsage, "the request is not JSON: %w\n  got: %s\n  use: %s\n  or put it into a file and use @FILE", err, request, quotedJSON)
}

// quotedJSON shows how to quote a request on this system.
var quotedJSON = func() string {
	if runtime.GOOS == "windows" {
		return `"{\"name\":1}"; cmd.exe and PowerShell remove other quotes`
	}
	return `'{"name":1}' in single quotes; the shell removes other quotes`
}()

// withKindHint adds the command that shows the kinds or the methods of a kind.
func withKindHint(err error, kind string) error {
	var p *problemError
	if !errors.As(err, &p) || (p.Code != "invalid" && p.Code != "not_found") {
		return err
	}
	hint := "ringmaster kinds"
	if p.Code == "invalid" {
		hint += " describe " + quoted(kind)
	}
	return &exitError{exitOfProblem(p), fmt.Errorf("%w\n  see: %s", err, hint)}
}

// completeCall completes the kinds and methods of this program.
func (a *app) completeCall(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	var words []string
	switch len(args) {
	case 0:
		for _, b := range a.behaviors {
			words = append(words, b.Kind()+"/")
		}
		return words, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	case 1:
		kind, _, _ := strings.Cut(args[0], "/")
		if b := a.behavior(kind); b != nil {
			for _, m := range b.Methods() {
				words = append(words, m.Name)
			}
		}
	}
	return words, cobra.ShellCompDirectiveNoFileComp
}

// behavior returns this program's behavior of a kind, or nil.
func (a *app) behavior(kind string) *actors.Behavior {
	for _, b := range a.behaviors {
		if b.Kind() == kind {
			return b
		}
	}
	return nil
}

func (a *app) kindsCommand() *cobra.Command {
	var v view
	list := func(c *cobra.Command, only string) error {
		return v.run(c.Context(), a, func(ctx context.Context, c *apiClient) (*shown, error) {
			k, err := get[api.KindsView](ctx, c, "/v1/kinds")
			if err != nil {
				return nil, err
			}
			return showKinds(&k, only)
		})
	}
	c := &cobra.Command{
		Use:     "kinds",
		Short:   "List actor kinds and their methods",
		Example: "  ringmaster kinds\n  ringmaster kinds describe counter",
		Args:    knownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return list(c, "") },
	}
	describe := &cobra.Command{
		Use:               "describe KIND",
		Short:             "Show request and reply types of a kind's methods",
		Example:           "  ringmaster kinds describe counter\n  ringmaster kinds describe counter -o json",
		Args:              between(1, 1, "one kind"),
		RunE:              func(c *cobra.Command, args []string) error { return list(c, args[0]) },
		ValidArgsFunction: a.completeKinds,
	}
	v.flags(c)
	v.flags(describe)
	c.AddCommand(describe)
	return c
}

func (a *app) completeKinds(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	var words []string
	for _, b := range a.behaviors {
		if len(args) == 0 {
			words = append(words, b.Kind())
		}
	}
	return words, cobra.ShellCompDirectiveNoFileComp
}

// showKinds lists all kinds, or describes one.
func showKinds(k *api.KindsView, only string) (*shown, error) {
	var names []string
	for _, kind := range k.Kinds {
		names = append(names, kind.Kind)
	}
	if only == "" {
		return &shown{value: k, text: func(p *page) { kindsText(p, k.Kinds) }, names: func() []string { return names }}, nil
	}
	for _, kind := range k.Kinds {
		if kind.Kind == only {
			return &shown{value: kind, text: func(p *page) { describeText(p, &kind) }, names: func() []string { return []string{only} }}, nil
		}
	}
	text := fmt.Sprintf("no kind %q; the kinds are %s", only, strings.Join(names, ", "))
	if near := actors.Nearest(only, names); near != "" {
		text += fmt.Sprintf(". Did you mean %q?", near)
	}
	return nil, exitf(ExitNotFound, "%s", text)
}

func kindsText(p *page, kinds []api.KindView) {
	var rows [][]string
	for _, k := range kinds {
		var methods []string
		for _, m := range k.Methods {
			if !m.Internal {
				methods = append(methods, m.Name)
			}
		}
		rows = append(rows, []string{k.Kind, fmt.Sprint(k.Version), strings.Join(methods, " ")})
	}
	p.table([]string{"KIND", "VERSION", "METHODS"}, rows)
}

func describeText(p *page, k *api.KindView) {
	p.linef("%s, version %d", k.Kind, k.Version)
	p.linef("  state  %s", k.State)
	var rows [][]string
	for _, m := range k.Methods {
		sort := "command"
		if m.Query {
			sort = "query"
		}
		if m.Internal {
			sort = "internal"
		}
		rows = append(rows, []string{m.Name, sort, m.Request, m.Reply})
	}
	p.linef("")
	p.table([]string{"METHOD", "TYPE", "REQUEST", "REPLY"}, rows)
	p.linef("")
	p.linef("64-bit integers are strings in JSON replies; requests may use numbers.")
}
