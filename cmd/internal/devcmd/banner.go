package devcmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// banner describes the cluster and suggests first commands.
func (d *dev) banner(local *cluster.Local) string {
	nodes := local.Nodes()
	base := nodeapi.FriendlyAddr(nodes[0].Addr())
	partitions, replicas := d.Partitions, d.Replicas
	if count, stored := nodes[0].Partitions(); count > 0 {
		partitions, replicas = count, stored
	}
	replicas = min(replicas, d.nodes)
	kept := "In memory: Ctrl-C discards all data."
	switch {
	case d.child != nil && d.Dir == d.child.DataDir():
		kept = "Reloads keep the data; Ctrl-C discards it."
	case d.Dir != "":
		kept = "Data directory: " + d.Dir + "."
	}
	var b strings.Builder
	fmt.Fprintf(&b, "ringmaster %s dev cluster: %s, %s, %s each. %s\n\n", d.env.Version,
		term.Quantity(d.nodes, "node"), term.Quantity(partitions, "partition"), term.Quantity(replicas, "replica"), kept)
	fmt.Fprintf(&b, "  API        http://%-21s (curl, gRPC, Connect)\n", base)
	fmt.Fprintf(&b, "  Dashboard  http://%s/\n", base)
	fmt.Fprintf(&b, "  Metrics    http://%s/metrics\n", base)
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.Name()+" "+n.Addr())
	}
	fmt.Fprintf(&b, "  Nodes      %s\n", strings.Join(addrs, "   "))
	var kinds []string
	for _, behavior := range d.env.Behaviors {
		if !cli.IsFixture(behavior.Kind(), actors.DescribeMessage(behavior.State().Descriptor())) {
			kinds = append(kinds, behavior.Kind())
		}
	}
	if len(kinds) == 0 {
		kinds = []string{"none: this program has no behaviors"}
	}
	if d.AccessFile != "" {
		fmt.Fprintf(&b, "  Access     %s: clients need a token or ticket\n", d.AccessFile)
	}
	if offset := d.clock.Offset(); offset > 0 {
		fmt.Fprintf(&b, "  Clock      %s\n", clockText(time.Now().Add(offset), offset))
	}
	fmt.Fprintf(&b, "  Kinds      %s\n\n", strings.Join(kinds, ", "))
	if d.AccessFile == "" {
		d.writeTries(&b, base)
	}
	return b.String()
}

// writeTries suggests first commands.
func (d *dev) writeTries(b *strings.Builder, base string) {
	if len(d.env.Behaviors) == 0 {
		return
	}
	methods := d.env.Behaviors[0].Methods()
	kind := d.env.Behaviors[0].Kind()
	key, method, body := "alice", methods[0].Name, "{}"
	if i := slices.IndexFunc(methods, func(m *actors.Method) bool { return m.Query }); i >= 0 {
		method = methods[i].Name // a command may reject the empty request
	}
	k := d.env.Behavior("counter")
	if k != nil && slices.ContainsFunc(k.Methods(), func(m *actors.Method) bool { return m.Name == "Add" }) {
		kind, method, body = "counter", "Add", `{"delta":1}`
	}
	addr := ""
	if other := d.addrFlag(base); other != "" {
		addr = " --addr " + other
	}
	fmt.Fprintf(b, "  Try, in another terminal:\n")
	fmt.Fprintf(b, "    curl %s/v1/actors/%s/%s/%s -d '%s'\n", base, kind, key, method, body)
	fmt.Fprintf(b, "    ringmaster call %s/%s %s '%s'%s\n", kind, key, method, body, addr)
	fmt.Fprintf(b, "    ringmaster status%s\n", addr)
}

// addrFlag returns the --addr with which commands reach the cluster; empty if they need none.
func (d *dev) addrFlag(addr string) string {
	addr = nodeapi.FriendlyAddr(addr)
	// RINGMASTER_ADDR may name another cluster.
	if other, _ := d.env.Getenv(cli.Variable("addr")); addr == nodeapi.FriendlyAddr(cluster.DefaultListen) && other == "" {
		return ""
	}
	return addr
}
