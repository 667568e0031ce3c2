package life

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd"
)

// This file has the firewall of docs/operating/deploy.md: the port for clients is open only to clients.
//
// All nodes share the loopback interface, so the firewall knows a node by its process's group ID, which is the number of its port for
// clients. The test runs in a network namespace of its own.

const firewallRules = `table inet life {
	set nodes { typeof meta skgid; }
	set ports { typeof tcp dport; }
	set allowed { typeof meta skgid . tcp dport; flags timeout; }
	chain output {
		type filter hook output priority filter;
		meta skgid . tcp dport @allowed accept
		meta skgid @nodes tcp dport @ports drop
	}
}`

// behindFirewall is the part of a node's start script that adds the node to the firewall. A node reaches its own machine. One with
// a join token is a client of the token's node until it has its certificate.
const behindFirewall = `for argument; do
  case $flag in
    --listen) port=${argument##*:} ;;
    --join-token) issuer=${argument%%/*} ;;
  esac
  flag=$argument
done
nft "add element inet life nodes { $port }; add element inet life ports { $port }; add element inet life allowed { $port . $port }" || exit
[ -z "$issuer" ] || nft "add element inet life allowed { $port . ${issuer##*:} timeout 30s }" || exit
machine="setpriv --clear-groups --regid=$port"
`

func raiseFirewall(ctx context.Context) error {
	if interfaces, err := net.Interfaces(); err != nil || slices.ContainsFunc(interfaces, func(i net.Interface) bool {
		return i.Flags&net.FlagUp != 0
	}) {
		return errors.Join(errors.New("-life.firewall needs a new network namespace: make life FIREWALL=true"), err)
	}
	for _, line := range [][]string{{"ip", "link", "set", "lo", "up"}, {"nft", "-f", "-"}} {
		c := exec.CommandContext(ctx, line[0], line[1:]...)
		c.Stdin = strings.NewReader(firewallRules + "\n")
		if out, err := c.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", line[0], err, out)
		}
	}
	return nil
}

// commandLine runs the commands that change the founder's files on its machine, and all others on a client's.
func (s *site) commandLine(args []string) []string {
	line := append([]string{s.deployed.program}, args...)
	if s.firewall && slices.Contains(args, s.authorityDir()) && slices.Contains(s.members, founder) {
		_, port, _ := net.SplitHostPort(s.addressOf(founder))
		return append([]string{"setpriv", "--clear-groups", "--regid=" + port}, line...)
	}
	return line
}

// checkFirewall shows that a node's machine reaches its own port for clients, and no other.
func (l *life) checkFirewall() {
	status := func(node string) outcome {
		return l.attempt(l.ctx, "members", "--certs-dir", l.site.authorityDir(), "--addr", l.site.addressOf(node), "--timeout", "3s")
	}
	l.await("an answer on the founder's machine", func() error { return status(founder).err() })
	if o := status(l.site.without(founder)[0]); o.code != cmd.ExitUnreachable && o.code != cmd.ExitDeadline {
		l.must(fmt.Errorf("the firewall lets a node reach another one's port for clients: %s", o))
	}
}
