package inspectcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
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
	_ = c.RegisterFlagCompletionFunc("node", cli.CompleteMember(&v.Remote))
	return c
}

func showTree(first *api.Status, views map[string]*api.Status, only string) (*cli.Result, error) {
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
		hint := ""
		if near := actors.Nearest(only, names); near != "" {
			hint = fmt.Sprintf(". Did you mean %q?", near)
		}
		return nil, exit.Errorf(exit.NotFound, "no node %q; the nodes are %s%s", only, strings.Join(names, ", "), hint)
	}
	text := func(p *term.Page) {
		p.Linef("%s", root.line(p))
		root.printChildren(p, "", only != "" || p.Wide)
	}
	return &cli.Result{Value: root, Text: text, Names: func() []string { return names }}, nil
}

// nodeTree returns a node with its children; view is nil if it did not answer.
func nodeTree(m *api.MemberStatus, view *api.Status) *treeNode {
	b := &treeNode{Name: m.Name, State: m.State}
	switch m.Standing {
	case api.StandingQuarantined:
		b.Directive = "quarantine"
	case api.StandingDead:
		b.Directive = "restart elsewhere"
	case "":
	default:
		b.State += ", " + m.Standing
	}
	b.Reason, b.At = m.StandingReason, m.StandingSince
	if m.Zone != "" {
		b.Note = "zone " + m.Zone + ", "
	}
	b.Note += fmt.Sprintf("masters %d, replicas %d", m.Masters, m.Copies)
	if view == nil {
		b.Note += ", no response"
		return b
	}
	b.Note += fmt.Sprintf(", coordinators %d", view.Coordinators)
	failed := map[string]*api.SupervisedStatus{}
	for i := range view.Supervised {
		failed[view.Supervised[i].Name] = &view.Supervised[i]
	}
	for i := range view.Partitions {
		p := &view.Partitions[i]
		if p.Role == api.RoleNone {
			continue
		}
		name := fmt.Sprintf("replica/%d", p.ID)
		b.Children = append(b.Children, replicaTree(name, p, failed[name]))
		delete(failed, name)
	}
	var others []*treeNode
	for name, s := range failed {
		other := &treeNode{Name: name, State: s.State}
		other.supervised(s)
		others = append(others, other)
	}
	slices.SortFunc(others, func(a, b *treeNode) int { return strings.Compare(a.Name, b.Name) })
	b.Children = append(b.Children, others...)
	return b
}

// replicaTree returns a replica with its failing actors.
func replicaTree(name string, p *api.PartitionStatus, s *api.SupervisedStatus) *treeNode {
	b := &treeNode{Name: name, State: p.Role, Reason: p.Failure}
	if p.Role == api.RoleStopped {
		b.Directive = "restart elsewhere"
	}
	if s != nil {
		b.supervised(s)
	}
	switch {
	case p.Outdated != "":
		b.Note = p.Outdated
	case p.Blocked != "":
		b.Note = p.Blocked
	case p.Role == api.RoleMaster && len(p.Target) > 0:
		b.Note = "moving to " + strings.Join(p.Target, " ")
	}
	for i := range p.Troubled {
		t := &p.Troubled[i]
		child := &treeNode{
			Name: "actor " + t.Actor, State: "restarted", Restarts: int(t.Panics + t.Overstays), Directive: "restart here", Reason: t.Reason,
			At: time.Now().Add(-time.Duration(t.AgoMillis) * time.Millisecond),
		}
		if t.Quarantined > 0 {
			child.Directive, child.Note = "quarantine", fmt.Sprintf("%s quarantined", term.Quantity(int(t.Quarantined), "request"))
		}
		if t.RestsMillis > 0 {
			child.State = "backing off for " + term.Millis(t.RestsMillis)
		}
		b.Children = append(b.Children, child)
	}
	b.healthy = s == nil && len(b.Children) == 0 && b.Reason == "" && b.Note == "" && (p.Role == api.RoleMaster || p.Role == api.RoleSlave)
	return b
}

// supervised adds the decision of the supervisor.
func (b *treeNode) supervised(s *api.SupervisedStatus) {
	b.Restarts, b.At = s.Restarts, s.At
	if b.Reason == "" {
		b.Reason = s.Reason
	}
	switch s.State {
	case "gave up":
		b.Directive = "restart elsewhere"
		if !strings.HasPrefix(b.Name, "replica/") {
			b.Directive = "give up"
		}
	case "quarantined":
		b.Directive = "quarantine"
	default:
		b.Directive = "restart here"
	}
}

func (b *treeNode) line(p *term.Page) string {
	paint := func(c term.Color, text string) string { return p.Paint(c, text) }
	text := b.Name + "  " + b.State
	if b.Note != "" {
		text += "  " + b.Note
	}
	if b.Restarts > 0 {
		text += "  " + paint(term.Yellow, term.Quantity(b.Restarts, "restart"))
	}
	if b.Directive != "" {
		text += "  -> " + paint(term.Yellow, b.Directive)
	}
	if b.Reason != "" {
		text += ": " + b.Reason
		if !b.At.IsZero() {
			text += fmt.Sprintf(" (%s ago)", term.Ago(b.At))
		}
	}
	return text
}

// printChildren prints the tree below a node. Unless all is set, it only counts healthy
// replicas.
func (b *treeNode) printChildren(p *term.Page, indent string, all bool) {
	list := b.Children
	if !all {
		list = b.summary()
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
func (b *treeNode) summary() []*treeNode {
	var list []*treeNode
	count := map[string]int{}
	well, headless := 0, 0
	for _, child := range b.Children {
		if child.healthy {
			well++
			count[child.State]++
			continue
		}
		if child.State == "candidate" && child.plain() {
			headless++
			continue
		}
		list = append(list, child)
	}
	if well > 0 {
		list = append(list, &treeNode{Name: term.Quantity(well, "replica"), State: "healthy", Note: fmt.Sprintf("masters %d, slaves %d", count[api.RoleMaster], count[api.RoleSlave])})
	}
	if headless > 0 {
		list = append(list, &treeNode{Name: term.Quantity(headless, "replica"), State: "without a master"})
	}
	return list
}

// plain reports whether there is nothing to show but name and state.
func (b *treeNode) plain() bool {
	return b.Reason == "" && b.Note == "" && b.Directive == "" && len(b.Children) == 0
}
