package noderun

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// This file tries a new node's secret on the nodes of --join. With an outdated one, the node could not join them, and enough
// such nodes would form a second cluster.

const (
	// peersCheckedMax limits the nodes that one check asks, and peerTimeout its wait for machines that are down.
	peersCheckedMax = 8
	peerTimeout     = 2 * time.Second
	// peerBytesMax limits an answer.
	peerBytesMax = 16 << 20
)

// A peerAnswer is what a node has said about a secret.
type peerAnswer struct {
	// rejection is certdir.ErrOutdated, certdir.ErrOtherCluster or nil.
	rejection error
	// rotated names what makes the secret outdated.
	rotated    string
	accessFile []byte
}

// check returns an error if a new node's secret turns out to be outdated.
func (n *secretNode) check(ctx context.Context) error {
	if n.dir.Confirmed() || len(n.cfg.Join) == 0 {
		return nil
	}
	// A rotation may be writing the files; the next check reads them again.
	if stored, err := n.dir.Secret(); err == nil {
		_, err = n.checkPeers(ctx, stored, ownaddress.Resolve(ctx, n.cfg.Join))
		return err
	}
	return nil
}

// checkPeers fails if a node finds the secret outdated. Otherwise it returns their newest access file, if the secret's is older, so that
// a new node does not even show its status to a client that was revoked since the secret was printed. A firewall may prevent this, so
// the node also refuses all other requests until it has joined and has the members' rules.
func (n *secretNode) checkPeers(ctx context.Context, secret *certdir.Secret, peers []ownaddress.Peer) (accessFile string, err error) {
	client, err := peerClient(secret)
	if err != nil {
		return "", exit.With(exit.Usage, err)
	}
	peers = slices.Clone(peers)
	rand.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	answers := make([]peerAnswer, min(len(peers), peersCheckedMax))
	var asking sync.WaitGroup
	for i := range answers {
		asking.Go(func() { answers[i] = askPeer(ctx, client, secret, peers[i].AddrPort, !n.dir.Needs(secret)) })
	}
	asking.Wait()
	newest := revisionOf([]byte(secret.File(certdir.AccessFile)))
	for i, a := range answers {
		at := peers[i].AddrPort
		switch {
		case errors.Is(a.rejection, certdir.ErrOutdated):
			return "", exit.Errorf(exit.Usage, "%s: %w: the node at %s has another %s. Print a current secret there with '%s'",
				n.source, a.rejection, at, a.rotated, certdir.PrintSecret)
		case a.rejection != nil && !n.reported[at]:
			n.reported[at] = true
			n.t.Say("%s: %v than the node at %s; correct the secret or --join", n.source, a.rejection, at)
		}
		if revision := revisionOf(a.accessFile); revision > newest {
			newest = revision
			accessFile = string(a.accessFile)
		}
	}
	return accessFile, nil
}

func revisionOf(accessFile []byte) uint64 {
	f, err := access.Parse(accessFile)
	if err != nil {
		return 0
	}
	return f.Revision
}

func peerClient(secret *certdir.Secret) (nodehttp.Client, error) {
	config, err := secret.TLS(true)
	if err != nil {
		return nodehttp.Client{}, err
	}
	transport := &http.Transport{TLSClientConfig: certdir.AnyNode(config), DisableKeepAlives: true}
	return nodehttp.Client{Do: transport.RoundTrip, Secure: true, BytesMax: peerBytesMax}, nil
}

// askPeer asks the node at an address of --join. That is its port for clients, or for gossip, which is usually two above.
func askPeer(ctx context.Context, client nodehttp.Client, secret *certdir.Secret, at netip.AddrPort, hasAccessFile bool) peerAnswer {
	if answer, answered := askClientPort(ctx, client, secret, at, hasAccessFile); answered {
		return answer
	}
	// A firewall may close that port to nodes. The handshake at the port for links shows the CA, though not the gossip key.
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	config, err := secret.TLS(true)
	if err != nil {
		return peerAnswer{} // peerClient has reported it
	}
	links := netip.AddrPortFrom(at.Addr(), at.Port()-gossipOffset+peerOffset)
	conn, err := (&tls.Dialer{Config: certdir.AnyNode(config)}).DialContext(ctx, "tcp", links.String())
	if err == nil {
		conn.Close()
	}
	return peerAnswer{rejection: secret.Rejection(err), rotated: "CA"}
}

func askClientPort(
	ctx context.Context, client nodehttp.Client, secret *certdir.Secret, at netip.AddrPort, hasAccessFile bool,
) (_ peerAnswer, answered bool) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	for _, port := range []uint16{at.Port() - gossipOffset, at.Port()} {
		address := netip.AddrPortFrom(at.Addr(), port).String()
		var member keyring.Member
		err := client.Get(ctx, address, keyring.NodePath, &member)
		if rejection := secret.Rejection(err); rejection != nil {
			return peerAnswer{rejection: rejection, rotated: "CA"}, true
		}
		switch {
		case err != nil:
			continue
		case !keysFit(keyIDs(secret), member.Keys):
			return peerAnswer{rejection: certdir.ErrOutdated, rotated: "gossip key"}, true
		case hasAccessFile:
			return peerAnswer{}, true
		}
		// No node adopts a file without a revision, but each answers with its own. Nodes also exchange their files later.
		request := nodehttp.Request{Method: http.MethodPost, Address: address, Path: apitypes.AccessFilePath, Body: []byte("revision: 0\n")}
		if _, text, err := client.Read(ctx, request); err == nil {
			return peerAnswer{accessFile: text}, true
		}
	}
	return peerAnswer{}, false
}

// keyIDs returns the IDs of a secret's gossip keys. The node's start reports a file that it can't parse.
func keyIDs(secret *certdir.Secret) (ids []string) {
	keys, _ := gossip.ParseKeys(secret.File(certdir.GossipKeyFile))
	for _, key := range keys {
		ids = append(ids, gossip.KeyID(key))
	}
	return ids
}

// keysFit reports whether each of two nodes can decrypt the other's gossip.
func keysFit(a, b []string) bool {
	return len(a) == 0 || len(b) == 0 || (slices.Contains(a, b[0]) && slices.Contains(b, a[0]))
}
