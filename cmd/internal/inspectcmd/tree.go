package inspectcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// treeNode is an actor of the supervision tree, or a group of them.
type treeNode struct {
	Name string `json:"name"`
	// State is "alive", "master", "slave", "stopped", ...
	State string `json:"state,omitempty"`
	// Restarts counts restarts since the node started.
	Restarts int `json:"restarts,omitempty"`
	// Directive is the decision of its supervisor: "restart here", "restart elsewhere",
	// "quarantine", "give up" or empty.
	Directive string `json:"directive,omitempty"`
	// Reason is the last failure, or the reason for its state.
	Reason   string      `json:"reason,omitempty"`
	At       time.Time   `json:"at,omitzero"`
	Note     string      `json:"note,omitempty"`
	Children []*treeNode `json:"children,omitempty"`
	// healthy is set if there is nothing to report.
	healthy bool
}

// Tree returns the command 'tree'.
func Tree(env *cli.Env) *cobra.Command {
	var v cli.View
	var node string
	c := &cobra.Command{
		Use:   "tree",
		Short: "Show the supervision tree with restarts and causes",
		Long: `Shows the supervision tree, merged from all nodes. The ring owner supervises
the nodes, each node its replicas and coordinators, and each master its
actors. Healthy replicas are only counted; --node or -o wide lists them.`,
		Example: "  ringmaster tree\n  ringmaster tree --node n2\n  ringmaster tree -o json",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				first, views, err := c.NodeViews(ctx)
				if err != nil {
					return nil, err
				}
				return showTree(first, views, node)
			})
		},
	}
	v.AddFlags(c)
	c.Flags().StringVar(&node, "node", "", "show only this node, with all its replicas")
	env.OfferMembers(c, "node", &v.Remote)
	return c
}

func showTree(first *apitypes.Status, views map[string]*apitypes.Status, only string) (*cli.Result, error) {
	o := merge(first, views)
	root := &treeNode{Name: "ring owner", State: o.RingOwner, Note: fmt.Sprintf("epoch %d, %s, %s each, rebalance %s, level %d",
		o.Epoch, term.Quantity(o.PartitionCount, "partition"), term.Quantity(o.ReplicationFactor, "replica"), o.Rebalance, o.Level)}
	if o.RingOwner == "" {
		root.State, root.Reason = "none", "partition 0 has no master"
	}
	var names []string
	for i := range o.Members {
		m := &o.Members[i]
		names = append(names, m.Name)
		if only != "" && m.Name != only && m.NodeID != only {
			continue
		}
		root.Children = append(root.Children, nodeTree(m, views[m.NodeID]))
	}
	if only != "" && len(root.Children) == 0 {
		return nil, cli.UnknownName("node", only, names)
	}
	text := func(p *term.Page) {
		p.Linef("%s", root.line(p))
		root.printChildren(p, "", only != "" || p.Wide)
	}
	return &cli.Result{Value: root, Text: text, Names: func() []string { return names }}, nil
}

// nodeTree returns a node with its children; view is nil if it did not answer.
func nodeTree(m *apitypes.MemberStatus, view *apitypes.Status) *treeNode {
	n := &treeNode{Name: m.Name, State: m.State}
	switch m.Standing {
	case apitypes.StandingQuarantined:
		n.Directive = "quarantine"
	case apitypes.StandingDead:
		n.Directive = "restart elsewhere"
	case "":
	default:
		n.State += ", " + m.Standing
	}
	n.Reason, n.At = m.StandingReason, m.StandingSince
	if m.Zone != "" {
		n.Note = "zone " + m.Zone + ", "
	}
	n.Note += fmt.Sprintf("masters %d, replicas %d", m.Masters, m.Copies)
	if view == nil {
		n.Note += ", no response"
		return n
	}
	n.Note += fmt.Sprintf(", coordinators %d", view.Coordinators)
	failed := map[string]*apitypes.SupervisedStatus{}
	for i := range view.Supervised {
		failed[view.Supervised[i].Name] = &view.Supervised[i]
	}
	for i := range view.Partitions {
		p := &view.Partitions[i]
		if p.Role == apitypes.RoleNone {
			continue
		}
		name := fmt.Sprintf("replica/%d", p.ID)
		n.Children = append(n.Children, replicaTree(name, p, failed[name]))
		delete(failed, name)
	}
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		other := &treeNode{Name: name, State: failed[name].State}
		other.supervised(failed[name])
		n.Children = append(n.Children, other)
	}
	return n
}

// replicaTree returns a replica with its failing actors.
func replicaTree(name string, p *apitypes.PartitionStatus, s *apitypes.SupervisedStatus) *treeNode {
	n := &treeNode{Name: name, State: p.Role, Reason: p.Failure}
	if p.Role == apitypes.RoleStopped {
		n.Directive = "restart elsewhere"
	}
	if s != nil {
		n.supervised(s)
	}
	switch {
	case p.Outdated != "":
		n.Note = p.Outdated
	case p.Blocked != "":
		n.Note = p.Blocked
	case p.Role == apitypes.RoleMaster && len(p.Target) > 0:
		n.Note = "moving to " + strings.Join(p.Target, " ")
	}
	for i := range p.Troubled {
		t := &p.Troubled[i]
		child := &treeNode{
			Name: "actor " + t.Actor, State: "restarted", Restarts: int(t.Panics + t.Overstays),
			Directive: "restart here", Reason: t.Reason,
			At: time.Now().Add(-time.Duration(t.AgoMillis) * time.Millisecond),
		}
		if t.Quarantined > 0 {
			child.Directive = "quarantine"
			child.Note = fmt.Sprintf("%s quarantined", term.Quantity(int(t.Quarantined), "request"))
		}
		if t.RestsMillis > 0 {
			child.State = "backing off for " + term.Millis(t.RestsMillis)
		}
		n.Children = append(n.Children, child)
	}
	n.healthy = s == nil && len(n.Children) == 0 && n.Reason == "" && n.Note == "" &&
		(p.Role == apitypes.RoleMaster || p.Role == apitypes.RoleSlave)
	return n
}

// supervised adds the decision of the supervisor.
func (n *treeNode) supervised(s *apitypes.SupervisedStatus) {
	n.Restarts, n.At = s.Restarts, s.At
	n.Reason = cmp.Or(n.Reason, s.Reason)
	switch s.State {
	case "gave up":
		n.Directive = "restart elsewhere"
		if !strings.HasPrefix(n.Name, "replica/") {
			n.Directive = "give up"
		}
	case "quarantined":
		n.Directive = "quarantine"
	default:
		n.Directive = "restart here"
	}
}

func (n *treeNode) line(p *term.Page) string {
	text := n.Name + "  " + n.State
	if n.Note != "" {
		text += "  " + n.Note
	}
	if n.Restarts > 0 {
		text += "  " + p.Paint(term.Yellow, term.Quantity(n.Restarts, "restart"))
	}
	if n.Directive != "" {
		text += "  -> " + p.Paint(term.Yellow, n.Directive)
	}
	if n.Reason != "" {
		text += ": " + n.Reason
		if !n.At.IsZero() {
			text += fmt.Sprintf(" (%s ago)", term.Ago(n.At))
		}
	}
	return text
}

// printChildren prints the tree below a node. Unless all is set, it only counts healthy
// replicas.
func (n *treeNode) printChildren(p *term.Page, indent string, all bool) {
	list := n.Children
	if !all {
		list = n.summary()
	}
	for i, child := range list {
		sign, next := "├── ", "│   "
		if i == len(list)-1 {
			sign, next = "└── ", "    "
		}
		p.Linef("%s%s%s", indent, sign, child.line(p))
		child.printChildren(p, indent+next, all)
	}
}

// summary returns the children, with healthy replicas as one entry.
func (n *treeNode) summary() []*treeNode {
	var list []*treeNode
	count := map[string]int{}
	healthy, masterless := 0, 0
	for _, child := range n.Children {
		if child.healthy {
			healthy++
			count[child.State]++
			continue
		}
		if child.State == "candidate" && child.plain() {
			masterless++
			continue
		}
		list = append(list, child)
	}
	if healthy > 0 {
		list = append(list, &treeNode{
			Name: term.Quantity(healthy, "replica"), State: "healthy",
			Note: fmt.Sprintf("masters %d, slaves %d", count[apitypes.RoleMaster], count[apitypes.RoleSlave]),
		})
	}
	if masterless > 0 {
		list = append(list, &treeNode{Name: term.Quantity(masterless, "replica"), State: "without a master"})
	}
	return list
}

// plain reports whether there is nothing to show but name and state.
func (n *treeNode) plain() bool {
	return n.Reason == "" && n.Note == "" && n.Directive == "" && len(n.Children) == 0
}
