package life

import (
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/cmd"
)

// This file has the actions that add, move and remove nodes.

// The cluster has between three and five members, except for a moment.
const membersMin, membersMax = 3, 5

func (l *life) issueCertificate(node string) {
	if l.site.allUseSecret {
		return // the node does that
	}
	l.must(os.RemoveAll(l.site.certsOf(node)))
	l.run("certs", "node", node, "127.0.0.1")
}

// spareMachine returns the first name that no member has.
func (l *life) spareMachine() string {
	for number := 1; ; number++ {
		if node := "n" + strconv.Itoa(number); !slices.Contains(l.site.members, node) {
			return node
		}
	}
}

// join starts a spare machine with an empty disk.
func (l *life) join(node string) {
	if slices.Contains(l.site.Nodes(), node) {
		l.start(node)
	} else {
		_, err := l.site.Grow(l.ctx)
		l.must(err)
	}
	l.coverage.ran([]string{"node"})
	l.site.members = append(l.site.members, node)
}

func (l *life) addNode() string {
	node := l.spareMachine()
	l.issueCertificate(node)
	l.join(node)
	return node
}

// removeNode decommissions a node, which may be down.
func (l *life) removeNode(node string) {
	l.run("node", "decommission", node)
	l.awaitStatus("that "+node+" has left", func(r *report) bool {
		l.followAdvice(r)
		return r.Nodes == len(l.site.members)-1
	})
	l.site.members = l.site.without(node)
	if l.site.PID(node) != 0 {
		l.stop(node)
	}
	l.wipe(node)
}

func (l *life) anyButFounder() string {
	others := l.site.without(founder)
	return others[l.random.IntN(len(others))]
}

// resize brings the cluster to a number of members.
func (l *life) resize(members int) {
	for len(l.site.members) > members {
		l.removeNode(l.anyButFounder())
	}
	for len(l.site.members) < members {
		l.addNode()
	}
	l.heal()
}

func (l *life) grow() {
	if l.site.allUseSecret { // no node needs this command, but it must work on a node's directory
		l.run("certs", "node", "unused"+strconv.Itoa(l.step), "127.0.0.1", "--certs-dir", l.site.authorityDir())
	}
	l.resize(min(len(l.site.members), membersMax-1))
	l.addNode()
	l.heal()
}

// shrink starts to remove one node, thinks better of it, and removes another, which may be down.
func (l *life) shrink() {
	l.resize(max(len(l.site.members), membersMin+1))
	spared := l.anyButFounder()
	l.run("node", "decommission", spared)
	if o := l.try("node", "recommission", spared); o.code == cmd.ExitNotFound {
		l.site.members = l.site.without(spared) // it had left already
		l.stop(spared)
		l.wipe(spared)
		return
	}
	node := l.anyButFounder()
	if l.random.IntN(2) == 0 {
		l.heal()
		l.kill(node)
	}
	l.removeNode(node)
}

func (l *life) drain() {
	node := l.anyMember()
	l.run("node", "drain", node, "--wait")
	l.awaitStatus("the drained node", func(r *report) bool { return len(r.OpenStates) == 1 && r.OpenStates[0].Node == node })
	l.stop(node)
	l.start(node)
	l.letWork(2)
	l.heal()
}

// rebalanceByHand adds a node with approved moves, and cancels the first plan. The next deploy ends that mode.
func (l *life) rebalanceByHand() {
	l.resize(min(len(l.site.members), membersMax-1))
	l.rollOut(func(d *deployment) { d.manualMoves = true })
	l.heal()
	l.addNode()
	r := l.awaitStatus("proposed moves", func(r *report) bool { return r.MovesProposed > 0 })
	l.followAdvice(r)
	l.try("rebalance", "cancel")
	l.heal()
}

// joinWithToken adds a node that gets its certificates from the cluster, and removes it again.
func (l *life) joinWithToken() {
	var unused, token struct{ ID, Token string }
	issuer := l.site.addressOf(founder)
	l.read(&unused, "join-token", "--addr", issuer)
	l.read(&token, "join-token", "--addr", issuer)
	l.run("join-token", "revoke", unused.ID, "--addr", issuer)
	node := l.spareMachine()
	l.site.joinTokens[node] = token.Token
	l.join(node)
	l.heal()
	l.removeNode(node)
	delete(l.site.joinTokens, node)
}

// joinWithSecret adds a node that issues its own certificate, and removes it again. Its secret has a token that was revoked since.
func (l *life) joinWithSecret() {
	former := "former" + strconv.Itoa(l.step)
	token := l.run("access", "token", former, "--role", "admin", "--certs-dir", l.site.authorityDir())
	l.storeSecret("--certs-dir", l.site.authorityDir())
	l.revoke(former)
	l.revoked[former] = strings.TrimSpace(token.stdout)
	l.site.secretNode = l.spareMachine()
	l.join(l.site.secretNode)
	l.checkRevocations()
	l.storeSecret("--certs-dir", l.site.authorityDir()) // a restore into a new cluster would bring the token back
	l.heal()
	l.removeNode(l.site.secretNode)
	l.site.secretNode = ""
}

func (l *life) joinBothWays() {
	l.joinWithToken()
	l.joinWithSecret()
}
