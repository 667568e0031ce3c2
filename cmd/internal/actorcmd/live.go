package actorcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// liveURLBytesMax keeps the parameters of a live query within a node's default limit of headers.
const liveURLBytesMax = 48 << 10

// liveCall is 'call' with --live or --until.
type liveCall struct {
	env *cli.Env
	out *cli.Output
	// all prints every reply, and until is the condition that ends the call.
	all   bool
	until string

	// last is the newest reply or rejection. met is set once it meets the condition.
	last string
	met  bool
	// failure is the error that has stopped the stream.
	failure error
}

func (l *liveCall) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&l.all, "live", false, "print the reply of a query again whenever it changes")
	c.Flags().StringVar(&l.until, "until", "", "wait for a query's reply to meet a filter, such as 'value >= 3'")
	// RINGMASTER_UNTIL is a time for 'events', and must not turn every call into a wait.
	cli.DisableVariables(c.Flags(), "live", "until")
}

// wanted reports whether the flags ask for a live query.
func (l *liveCall) wanted(c *cobra.Command) bool { return l.all || c.Flags().Changed("until") }

// run follows the query at a path.
func (l *liveCall) run(c *cobra.Command, r nodeapi.Remote, path, request string) error {
	for _, flag := range []string{"max-lag", "receipt", "idempotency-key"} {
		if c.Flags().Changed(flag) {
			return exit.Errorf(exit.Usage, "--%s does not apply to --live and --until", flag)
		}
	}
	ctx := c.Context()
	query, limit := url.Values{"request": {request}}, r.Timeout
	if c.Flags().Changed("until") {
		query.Set("until", l.until)
	}
	if c.Flags().Changed("timeout") {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
		r.Timeout = min(limit, cli.CallTimeout) // one silent node must not use up a long wait
	}
	if n := len(query.Encode()); n > liveURLBytesMax {
		return exit.Errorf(exit.Usage, "the request has %d bytes in a URL, and a live query takes at most %d", n, liveURLBytesMax)
	}
	nodes, err := r.NewClient()
	if err != nil {
		return err
	}
	defer nodes.Close()
	stream := &nodeapi.Stream{Client: nodes, Path: path + "/live", Query: query, Live: true, Handle: l.handle, Say: l.env.Say}
	switch err := errors.Join(stream.Run(ctx), l.failure); {
	case err != nil || l.met:
		return err
	case !query.Has("until") && l.last == "" && c.Context().Err() == nil:
		return exit.Errorf(exit.Unavailable, "no reply within %v (--timeout)", limit)
	case !query.Has("until"):
		return nil
	case c.Context().Err() != nil:
		return context.Cause(ctx) // a script must not take an interrupted wait for a success
	}
	return &nodeapi.ProblemError{Problem: apitypes.Problem{
		Code: apitypes.CodeConditionNotMet, Explain: apitypes.ErrorIDConditionNotMet,
		Message: fmt.Sprintf("no reply met %q within %v (--timeout); last reply: %.1000s", l.until, limit, cmp.Or(l.last, "none")),
	}}
}

// handle takes one event of the stream.
func (l *liveCall) handle(name, _, data string) error {
	switch name {
	case apitypes.EventRejected:
		var p apitypes.Problem
		l.failure = json.Unmarshal([]byte(data), &p)
		if p.Rejection != nil {
			l.last = fmt.Sprintf("rejected with %q: %q", p.Rejection.Code, p.Rejection.Message)
			l.env.Say("%s; waiting for a change", l.last)
		}
	case "", apitypes.EventDone:
		l.last, l.met = data, name == apitypes.EventDone
		if l.all {
			l.failure = l.print(data)
		} else if l.met {
			l.failure = printReply(l.env, l.out, []byte(data))
		}
	}
	if l.met || l.failure != nil {
		return nodeapi.ErrStop
	}
	return nil
}

// print writes one of many replies.
func (l *liveCall) print(reply string) error {
	format := l.out.Format
	if format == "name" {
		format = "jsonl"
	}
	text := func(p *term.Page) { p.Data(time.Now().Format("15:04:05.000") + "  " + reply) }
	return l.env.PrintNext(format, json.RawMessage(reply), text, nil)
}
