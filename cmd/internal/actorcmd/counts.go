package actorcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const (
	// estimatedActors take about a second to count.
	estimatedActors = 1_000_000
	// countTimeout is the longest timeout that nodes accept by default.
	countTimeout = 2 * time.Minute
)

// census counts actors. A count reads every match, so unlike other views, it takes a healthy node a while.
type census struct {
	env     *cli.Env
	nodes   *nodeapi.Client
	query   url.Values
	headers map[string]string
	// patient is set unless the user has chosen a timeout.
	patient bool
	// samples is set once nodes has only one address, which has answered, and until a sample has found no majority.
	samples bool
}

// chooseNode keeps the first node that answers. Otherwise, a node that is still counting would be given up for the next one.
func (c *census) chooseNode(ctx context.Context) {
	remote := c.nodes.Remote
	for _, addr := range remote.Addrs {
		attempt, cancel := context.WithTimeout(ctx, remote.Timeout/time.Duration(len(remote.Addrs)))
		_, _, err := c.nodes.Request(attempt, http.MethodGet, addr, "/healthz", "", nil)
		cancel()
		if err == nil || errors.As(err, new(*nodeapi.ProblemError)) {
			c.nodes = c.nodes.At(addr)
			c.samples = true
			return
		}
	}
}

// patientNode returns a client that waits for a large count.
func (c *census) patientNode() *nodeapi.Client {
	node := *c.nodes
	if c.patient {
		node.Remote.Timeout = countTimeout
	}
	return &node
}

// sample returns the rough size of a kind. After an error, it has no precision: the count will report what matters.
func (c *census) sample(ctx context.Context, kind string) apitypes.KindCount {
	if c.samples {
		defer c.env.ShowElapsed("counting the actors of " + kind)()
		query := url.Values{"kind": {kind}, "prefix": c.query["prefix"]}
		view, err := nodeapi.Ask[apitypes.CountsView](ctx, c.patientNode(), http.MethodGet, "/v1/counts?"+query.Encode(), c.headers)
		if err == nil && len(view.Counts) == 1 {
			return view.Counts[0]
		}
		// Counts with --max-lag work without a majority, but each further sample would wait for one.
		c.samples = err == nil || nodeapi.IsFinal(err)
	}
	return apitypes.KindCount{Kind: kind}
}

// sizeText describes an inexact size. An estimate has only two meaningful digits.
func sizeText(size apitypes.KindCount) string {
	if size.Precision == apitypes.CountMinimum {
		return fmt.Sprint("at least ", size.Count)
	}
	unit := uint64(1)
	for size.Count/unit >= 100 {
		unit *= 10
	}
	return fmt.Sprint("about ", (size.Count+unit/2)/unit*unit)
}

// count counts exactly. Only a large kind gets more time, so that other counts fail soon in an unavailable cluster.
func (c *census) count(ctx context.Context, size apitypes.KindCount) (apitypes.CountView, error) {
	node := c.nodes
	headers := maps.Clone(c.headers)
	if size.Precision == apitypes.CountEstimate || size.Precision == apitypes.CountMinimum {
		node = c.patientNode()
		headers[apitypes.HeaderRequestTimeout] = node.Remote.Timeout.String()
		defer c.env.ShowElapsed(fmt.Sprintf("counting %s, which has %s actors", size.Kind, sizeText(size)))()
	}
	c.query.Set("count", "true")
	return nodeapi.Ask[apitypes.CountView](ctx, node, http.MethodGet, "/v1/actors/"+url.PathEscape(size.Kind)+"?"+c.query.Encode(), headers)
}

// ofKind counts the actors of one kind.
func (c *census) ofKind(ctx context.Context, kind string) (*cli.Result, error) {
	c.chooseNode(ctx)
	n, err := c.count(ctx, c.sample(ctx, kind))
	if err != nil {
		return nil, withListHint(err, kind, c.query)
	}
	warnPartial(c.env, n.Lacks)
	text := strconv.FormatUint(n.Count, 10)
	return &cli.Result{Value: n, Text: func(p *term.Page) { p.Linef("%s", text) }, Names: cli.Name(text)}, nil
}

// ofKinds counts the actors of each kind. With estimates, large kinds appear only in the table.
func (c *census) ofKinds(ctx context.Context, estimates bool) (*cli.Result, error) {
	kinds, err := nodeapi.Get[apitypes.KindsView](ctx, c.nodes, "/v1/kinds")
	if err != nil {
		return nil, err
	}
	_, views, err := c.nodes.NodeViews(ctx)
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
		kinds.Kinds = append(kinds.Kinds, apitypes.KindView{Kind: kind})
	}
	c.chooseNode(ctx)
	counts := []apitypes.CountView{}
	var names []string
	var rows [][]string
	var forbidden error
	for _, k := range kinds.Kinds {
		size := c.sample(ctx, k.Kind)
		if estimates && size.Precision == apitypes.CountEstimate && size.Count >= estimatedActors {
			rows = append(rows, []string{k.Kind, sizeText(size)})
			continue
		}
		n, err := c.count(ctx, size)
		if leftover[k.Kind] && nodeapi.IsFinal(err) {
			continue // its last actor was just deleted, or the caller may not list it
		}
		if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok && p.Status == http.StatusForbidden {
			forbidden = err // the caller may be limited to other kinds
			continue
		}
		if err != nil {
			return nil, err
		}
		if leftover[k.Kind] {
			c.env.Say("no node serves the kind %s; see 'ringmaster status'", k.Kind)
		}
		counts = append(counts, n)
		names = append(names, k.Kind)
		rows = append(rows, []string{k.Kind, strconv.FormatUint(n.Count, 10)})
	}
	if forbidden != nil && len(rows) == 0 {
		return nil, forbidden
	}
	if len(counts) > 0 {
		warnPartial(c.env, counts[0].Lacks)
	}
	return &cli.Result{
		Value: counts, Text: func(p *term.Page) { p.Table([]string{"KIND", "ACTORS"}, rows) }, Names: func() []string { return names },
	}, nil
}
