package securitycmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// This file says which nodes obey an edit of the access file.

// namesMax is how many nodes a sentence names.
const namesMax = 9

// An accessChange is an edit that a command has saved.
type accessChange struct {
	// noun names it in a sentence.
	noun string
	// edit makes it in a file, and inForce reports whether some rules have it.
	edit    func(file string) error
	inForce func(*access.File) bool
}

func (p *accessPath) clients() (clients []nodeClient, known bool) {
	return (&nodeFinder{accessFile: p.name(), certsDir: p.certsDir, addrs: p.addrs}).clients()
}

// syncAccess makes all nodes catch up, and returns the answer of the first member, or else of a removed node.
func syncAccess(ctx context.Context, clients []nodeClient) (*apitypes.AccessSync, nodeClient, error) {
	return askNodes(ctx, clients, apitypes.SyncAccessPath, func(v *apitypes.AccessSync) bool { return !v.Removed })
}

func obeys(view *apitypes.AccessSync, inForce func(*access.File) bool) bool {
	rules, err := access.Parse([]byte(view.Rules))
	return err == nil && inForce(rules)
}

// repeatAt makes a change in the rules of a node. Sending the edited file instead could undo edits, because it may be an old copy.
func repeatAt(ctx context.Context, node nodeClient, rules string, c accessChange) error {
	dir, err := os.MkdirTemp("", "ringmaster-access-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // it has only hashes of tokens
	file := filepath.Join(dir, certdir.AccessFile)
	if err := errors.Join(os.WriteFile(file, []byte(rules), 0o600), c.edit(file)); err != nil {
		return err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	_, _, err = node.Read(ctx, nodehttp.Request{Method: http.MethodPost, Address: node.address, Path: apitypes.AccessFilePath, Body: text})
	return err
}

// errRemoved is the error of an edit on a node that has left its cluster.
var errRemoved = errors.New("has left the cluster, so no member gets its edits")

// confirm makes sure that the cluster has a change, and says which nodes obey it.
// It returns an error if the cluster may go on without the change.
func (p *accessPath) confirm(ctx context.Context, env *cli.Env, c accessChange) error {
	clients, known := p.clients()
	view, node, err := syncAccess(ctx, clients)
	// The node of the file is down, has left, or uses another file by now. A member takes the change all the same.
	if err == nil && !view.Removed && !obeys(view, c.inForce) {
		failure := repeatAt(ctx, node, view.Rules, c)
		if e, ok := errors.AsType[*nodehttp.Error](failure); ok && e.StatusCode == http.StatusServiceUnavailable {
			return exit.Errorf(exit.Incomplete, "no member obeys %s: %w", c.noun, failure)
		}
		view, _, err = syncAccess(ctx, []nodeClient{node})
		if err == nil && obeys(view, c.inForce) {
			env.Say("the cluster did not get %s from %s, so it was also made in %s on %s", c.noun, p.name(), view.File, view.Node)
		}
	}
	switch {
	case errors.Is(err, errOldNode):
		env.Say("warning: could not ask which members obey %s, because the node runs an older version; check each member", c.noun)
		return nil
	case err != nil && known:
		return exit.Errorf(exit.Unreachable, "could not ask any running node (%w), so no member is known to obey %s. "+
			"It is saved in %s, and spreads once a node runs with that file. If other nodes run, repeat the command "+
			"on one of them, with its --certs-dir or --access-file", err, c.noun, p.name())
	case err != nil:
		env.Say("warning: could not ask any running node, so no member is known to obey %s. "+
			"It is saved in %s for nodes that start with that file. If the cluster runs, %s", c.noun, p.name(), nodeFileAdvice)
		return nil
	case view.Removed:
		return fmt.Errorf("%s %w; run this command on another node", view.Node, errRemoved)
	case !obeys(view, c.inForce):
		return exit.Errorf(exit.Check, "no member obeys %s, because %s does not use %s; run this command on %[2]s with --access-file %[4]s",
			c.noun, view.Node, p.name(), term.Quote(view.File))
	}
	return reportMembers(env, view, c.noun)
}

// reportMembers names the nodes that obey a change, and those that don't.
func reportMembers(env *cli.Env, view *apitypes.AccessSync, noun string) error {
	obeying := []string{view.Node}
	var behind, notShared []string
	members, missing := 1, 0
	for _, n := range view.Others {
		if !n.Removed {
			members++
		}
		switch n.State {
		case apitypes.AccessObeys:
			obeying = append(obeying, n.Name)
		case apitypes.AccessNotShared:
			notShared = append(notShared, n.Name)
		case apitypes.AccessUnreachable:
			if !n.Removed {
				missing++
			}
		default:
			behind = append(behind, n.Name+": "+n.Reason)
		}
	}
	slices.Sort(obeying)
	env.Say("in force on %s", english.List(obeying, namesMax))
	for _, n := range view.Others {
		if n.State == apitypes.AccessUnreachable {
			env.Say("warning: %s was not reached: %s. It obeys %s once it has a link to another member", n.Name, n.Reason, noun)
		}
	}
	if len(notShared) > 0 {
		env.Say("warning: %s has no revision, so %s did not get %s from %s; change the access file of each node",
			view.File, english.List(notShared, namesMax), noun, view.Node)
	}
	switch {
	case len(behind) > 0:
		return exit.Errorf(exit.Incomplete, "not all running nodes obey %s; %s. 'ringmaster status' has advice",
			noun, strings.Join(behind, "; "))
	case 2*missing > members:
		// A dead member must not fail every revocation. But if most are missing, this node may be the one that is cut off.
		return exit.Errorf(exit.Incomplete, "%s does not reach most of the %d members, so the cluster may go on without %s; "+
			"run this command on the other nodes too", view.Node, members, noun)
	}
	return nil
}
