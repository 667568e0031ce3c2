package chaos

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"

	"github.com/ringmaster/ringmaster/cluster"
)

// Namespaces are Linux network namespaces, one for each node, behind one that routes
// between them. Dropped packets vanish as in a real network: no connection is refused or
// reset, and the kernel's retransmission is part of the test. They need root and the
// programs ip and nft.
type Namespaces struct {
	router string
	hosts  int

	mu sync.Mutex
	// taken are the namespaces in use, by number from 1 on.
	taken map[int]bool
	// cuts are the rules for the packets of each namespace, by its address.
	cuts map[string][]string
}

// MakeNamespaces creates a router and namespaces. Call Remove afterwards, also after an
// error.
func MakeNamespaces(hosts int) (*Namespaces, error) {
	n := EnterNamespaces(fmt.Sprintf("rmchaos%d", os.Getpid()), hosts)
	if os.Geteuid() != 0 {
		return n, errors.New("network namespaces need root")
	}
	lines := []string{"netns add " + n.router, "-n " + n.router + " link set dev lo up"}
	for i := 1; i <= hosts; i++ {
		host := n.host(i)
		lines = append(lines,
			"netns add "+host,
			fmt.Sprintf("link add name v%d netns %s type veth peer name eth0 netns %s", i, n.router, host),
			fmt.Sprintf("-n %s addr add 10.213.%d.1/24 dev v%d", n.router, i, i),
			fmt.Sprintf("-n %s link set dev v%d up", n.router, i),
			fmt.Sprintf("-n %s addr add %s/24 dev eth0", host, hostAddress(i)),
			fmt.Sprintf("-n %s link set dev lo up", host),
			fmt.Sprintf("-n %s link set dev eth0 up", host),
			fmt.Sprintf("-n %s route add default via 10.213.%d.1", host, i))
	}
	for _, line := range lines {
		if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil { //nolint:noctx // it finishes at once
			return n, fmt.Errorf("make network namespaces: ip %s: %w: %s", line, err, out)
		}
	}
	forward := n.inside("sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")
	if out, err := forward.CombinedOutput(); err != nil {
		return n, fmt.Errorf("route between network namespaces: %w: %s", err, out)
	}
	return n, nil
}

// EnterNamespaces returns the namespaces of MakeNamespaces for a process that runs in their
// router; see [Namespaces.Become].
func EnterNamespaces(router string, hosts int) *Namespaces {
	return &Namespaces{router: router, hosts: hosts, taken: map[int]bool{}, cuts: map[string][]string{}}
}

// Router is the name to give to EnterNamespaces.
func (n *Namespaces) Router() string { return n.router }

// Become replaces this process by a program in the router, from where all namespaces are
// reachable, whatever is cut. It returns only on failure.
func (n *Namespaces) Become(program string, args, env []string) error {
	ip, err := exec.LookPath("ip")
	if err != nil {
		return err
	}
	return syscall.Exec(ip, append([]string{"ip", "netns", "exec", n.router, program}, args...), env)
}

func (n *Namespaces) inside(args ...string) *exec.Cmd {
	return exec.Command("ip", append([]string{"netns", "exec", n.router}, args...)...) //nolint:noctx // it finishes at once
}

// Remove deletes the router and the namespaces. Stop the processes in them first.
func (n *Namespaces) Remove() error {
	var errs []error
	for i := range n.hosts + 1 {
		name := n.router
		if i > 0 {
			name = n.host(i)
		}
		if out, err := exec.Command("ip", "netns", "del", name).CombinedOutput(); err != nil { //nolint:noctx // it finishes at once
			errs = append(errs, fmt.Errorf("remove the network namespace %s: %w: %s", name, err, out))
		}
	}
	return errors.Join(errs...)
}

func (n *Namespaces) host(i int) string { return fmt.Sprintf("%s-%d", n.router, i) }

// routerAddress is where all hosts reach the router. No fault drops those packets.
const routerAddress = "10.213.1.1"

// hostAddress is the address of a host.
func hostAddress(i int) string { return fmt.Sprintf("10.213.%d.2", i) }

// take returns the number of an unused namespace.
func (n *Namespaces) take() (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for i := 1; i <= n.hosts; i++ {
		if !n.taken[i] {
			n.taken[i] = true
			return i, nil
		}
	}
	return 0, fmt.Errorf("all %d network namespaces are in use", n.hosts)
}

func (n *Namespaces) give(i int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.taken, i)
}

// The ports of a node in a namespace of its own.
const (
	hostAPI    = "7420"
	hostPeer   = "7421"
	hostGossip = "7422"
)

// cut drops packets that a node sends, according to links, and replaces its earlier rules.
// to returns the addresses of a node. Delays are returned, because the router cannot add
// them.
func (n *Namespaces) cut(from int, links []cluster.LinkFault, to func(node string) []string) (delays []cluster.LinkFault, err error) {
	var rules []string
	for _, l := range links {
		if l.DelayMs > 0 || l.JitterMs > 0 {
			delays = append(delays, cluster.LinkFault{To: l.To, Plane: l.Plane, DelayMs: l.DelayMs, JitterMs: l.JitterMs})
		}
		verdict := "drop"
		switch {
		case l.Drop:
		case l.LossPercent > 0:
			verdict = fmt.Sprintf("numgen random mod 100 < %d drop", l.LossPercent)
		default:
			continue
		}
		for _, address := range to(l.To) {
			way := fmt.Sprintf("iifname v%d ip daddr %s ", from, address)
			port := map[string]string{"links": hostPeer, "gossip": hostGossip}[l.Plane]
			if port == "" {
				rules = append(rules, way+verdict)
				continue
			}
			rules = append(rules, way+"th dport "+port+" "+verdict, way+"th sport "+port+" "+verdict)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cuts[hostAddress(from)] = rules
	var all strings.Builder
	// One file is one transaction, so that there is no moment without rules.
	all.WriteString("add table ip chaos\ndelete table ip chaos\ntable ip chaos {\nchain forward {\ntype filter hook forward priority 0\n")
	for i := 1; i <= n.hosts; i++ {
		for _, rule := range n.cuts[hostAddress(i)] {
			all.WriteString(rule + "\n")
		}
	}
	all.WriteString("}\n}\n")
	c := exec.Command("nft", "-f", "-") //nolint:noctx // it finishes at once
	c.Stdin = strings.NewReader(all.String())
	if out, err := c.CombinedOutput(); err != nil {
		return delays, fmt.Errorf("drop packets with nft: %w: %s", err, out)
	}
	return delays, nil
}
