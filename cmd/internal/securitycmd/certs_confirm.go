package securitycmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// This file says which nodes have followed a step in the rotation of the CA.

// noticeWithin is how long running nodes take at most to use new certificates.
const noticeWithin = time.Minute

// nodeCAs makes all nodes check their certificates, and returns their CAs.
func (d *certsRenewal) nodeCAs(ctx context.Context) ([]apitypes.NodeCAs, error) {
	finder := nodeFinder{accessFile: filepath.Join(d.Path, certdir.AccessFile), certsDir: d.Path, addrs: d.addrs}
	clients, _ := finder.clients()
	view, _, err := askNodes(ctx, clients, apitypes.SyncCertificatesPath, func(*apitypes.CertificatesSync) bool { return true })
	if err != nil {
		return nil, err
	}
	slices.SortFunc(view.Nodes, func(a, b apitypes.NodeCAs) int { return strings.Compare(a.Name, b.Name) })
	return view.Nodes, nil
}

// issuers is nodeCAs, but also works with a node of an older release, by asking each member.
func (d *certsRenewal) issuers(ctx context.Context) ([]apitypes.NodeCAs, error) {
	nodes, err := d.nodeCAs(ctx)
	if err == nil {
		return nodes, nil
	}
	if !errors.Is(err, errOldNode) {
		return nil, exit.With(exit.Unreachable, err)
	}
	r := nodeapi.Remote{Addrs: d.addrs, CertsDir: d.Path, Timeout: cli.ViewTimeout}
	c, err := r.NewClient()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	first, views, err := c.NodeViews(ctx)
	if err != nil {
		return nil, err
	}
	for i := range first.Members {
		m := &first.Members[i]
		n := apitypes.NodeCAs{Name: m.Name, Removed: m.Standing == apitypes.StandingFormer}
		if view := views[m.NodeID]; view != nil && len(view.Certificates) > 0 {
			n.Issuer = view.Certificates[0].Issuer // the node's own comes first
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// checkNodes returns an error unless all members use certificates of the issuer. Nodes have a
// moment to notice new files.
func checkNodes(ctx context.Context, env *cli.Env, d *certsRenewal, issuer string) error {
	const advice = "; --force skips this check"
	began := time.Now()
	for waits := false; ; waits = true {
		nodes, err := d.issuers(ctx)
		if err != nil {
			return exit.Errorf(exit.Code(err), "cannot check the certificates in use: %w%s", err, advice)
		}
		if err := checkFollowers(nodes, issuer); err != nil {
			return exit.Errorf(exit.Code(err), "%w%s", err, advice)
		}
		at := slices.IndexFunc(nodes, func(n apitypes.NodeCAs) bool { return n.Issuer != issuer })
		if at < 0 {
			return nil
		}
		old := fmt.Sprintf("%s still uses a certificate from %s", nodes[at].Name, nodes[at].Issuer)
		if time.Since(began) > noticeWithin {
			return exit.Errorf(exit.Check, "%s; copy its new files first%s", old, advice)
		}
		if !waits {
			env.Say("%s; waiting up to %v for its new one", old, noticeWithin)
		}
		if err := sched.Sleep(ctx, time.Second); err != nil {
			return context.Cause(ctx)
		}
	}
}

// checkFollowers names the nodes that get no certificate of the issuer, however long the command waits.
func checkFollowers(nodes []apitypes.NodeCAs, issuer string) error {
	var problems []string
	code := exit.Check
	for _, n := range nodes {
		switch {
		case n.Removed && n.Issuer != issuer:
			problems = append(problems, n.Name+" was removed from the cluster, so it gets no new certificate; stop it first")
		case n.Issuer == "": // a node that has left gossip is still a member
			code = exit.Unavailable
			problems = append(problems, n.Name+" does not answer, so its certificate is unknown; start it first")
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return exit.Errorf(code, "%s", strings.Join(problems, "; "))
}

// reportRotation says which nodes have taken a step. It only warns, because nodes with copied files follow when they get the new ones.
func reportRotation(ctx context.Context, env *cli.Env, d *certsRenewal, step string, taken func(apitypes.NodeCAs) bool) {
	nodes, err := d.nodeCAs(ctx)
	if err != nil {
		env.Say("warning: could not ask any running node (%v), so none is known to have %s", err, step)
		return
	}
	var done, behind, silent []string
	for _, n := range nodes {
		switch {
		case n.Issuer == "":
			silent = append(silent, n.Name)
		case taken(n):
			done = append(done, n.Name)
		default:
			behind = append(behind, n.Name)
		}
	}
	if len(done) > 0 {
		env.Say("nodes that have %s: %s", step, english.List(done, namesMax))
	}
	if len(behind) > 0 {
		env.Say("warning: nodes that have not %s yet: %s", step, english.List(behind, namesMax))
	}
	if len(silent) > 0 {
		env.Say("warning: nodes that were not reached: %s", english.List(silent, namesMax))
	}
}
