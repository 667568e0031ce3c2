package trust

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/lineage"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// This file learns the certificates and CAs of other nodes from their TLS handshakes, which show both even to a stranger.

const (
	// memberCertificateAge is how long the valid certificate of a linked member is assumed to
	// stay in use.
	memberCertificateAge = time.Minute
	// handshakeTimeout limits the connection that reads a member's certificate.
	handshakeTimeout = 2 * time.Second
)

// seenCertificate is the certificate that a member presented at some time. It is not verified, and serves only for reports.
type seenCertificate struct {
	*x509.Certificate
	at time.Time
	// accepts are the subjects of the CAs that the member accepted, in DER.
	accepts [][]byte
	// behindSince is when the member was first seen to accept a CA that this node has removed, or zero.
	behindSince time.Time
}

// Read reads the certificates of other members that may have changed.
func (w *CertificateWatch) Read(ctx context.Context, now time.Time) {
	var reading sync.WaitGroup
	for _, m := range w.gossip() {
		value, known := w.seen.Load(m.NodeID)
		last, _ := value.(seenCertificate)
		fresh := known && !now.After(last.NotAfter) && now.Sub(last.at) <= memberCertificateAge
		switch {
		case m.Self || m.State != gossip.Alive:
			w.seen.Delete(m.NodeID)
		case !fresh || !w.members.Linked(m.NodeID) || w.acceptsRemovedCA(last):
			reading.Go(func() {
				seen := w.presented(ctx, m.APIAddress, m.PeerAddress)
				if seen.Certificate == nil {
					w.seen.Delete(m.NodeID)
					return
				}
				seen.at = now
				if w.acceptsRemovedCA(seen) {
					seen.behindSince = last.behindSince
					if seen.behindSince.IsZero() {
						seen.behindSince = now
					}
				}
				w.seen.Store(m.NodeID, seen)
			})
		}
	}
	reading.Wait()
	if w.tls.Source != nil {
		var client *x509.Certificate
		if c, err := certs.Load(w.tls.Source.Dir(), certs.ClientOwner); err == nil && !c.Certificates[0].Leaf.Equal(w.tls.Certificate()) {
			client = c.Certificates[0].Leaf
		}
		w.client.Store(client)
	}
}

// presented returns what a node shows to clients. Its Certificate is nil if the node does not answer.
func (w *CertificateWatch) presented(ctx context.Context, api, peer string) seenCertificate {
	seen := w.handshake(ctx, func(ctx context.Context) (net.Conn, error) {
		conn, _, err := w.tls.Tunnels.dial(ctx, addressOf(api, peer))
		return conn, err
	})
	if seen.Certificate == nil && w.tls.CurrentPeer() != nil {
		// No tunnel opens to a node whose certificate has expired or is revoked, but its port for links still shows it.
		seen = w.handshake(ctx, func(ctx context.Context) (net.Conn, error) { return sched.Dial(ctx, "tcp", peer) })
	}
	return seen
}

func (w *CertificateWatch) handshake(ctx context.Context, dial func(context.Context) (net.Conn, error)) (seen seenCertificate) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn, err := dial(ctx)
	if err != nil {
		return seen
	}
	defer conn.Close()
	config := w.tls.CurrentAPI().Clone()
	config.InsecureSkipVerify, config.NextProtos = true, nil
	config.VerifyConnection = func(s tls.ConnectionState) error {
		seen.Certificate = s.PeerCertificates[0]
		return nil
	}
	getOwn := config.GetClientCertificate
	config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		seen.accepts = request.AcceptableCAs
		switch {
		case getOwn != nil:
			return getOwn(request)
		case len(config.Certificates) == 0:
			return &tls.Certificate{}, nil
		}
		return &config.Certificates[0], nil
	}
	_ = tls.Client(conn, config).HandshakeContext(ctx) // seen has all that the node has shown
	return seen
}

// ownCAs returns the subjects of the CAs that this node accepts, in DER.
func (w *CertificateWatch) ownCAs() [][]byte {
	if roots := w.tls.CurrentAPI().ClientCAs; roots != nil {
		return roots.Subjects() //nolint:staticcheck // it is deprecated only for the system's pool
	}
	return nil
}

// previousCAs returns those of some subjects whose CAs the issuer of this node's certificate has replaced.
func (w *CertificateWatch) previousCAs(subjects [][]byte) (previous []string) {
	own := w.tls.Certificate()
	for _, subject := range subjects {
		var parts pkix.RDNSequence
		if _, err := asn1.Unmarshal(subject, &parts); err != nil || own == nil {
			continue
		}
		var name pkix.Name
		name.FillFromRDNSequence(&parts)
		if lineage.Replaces(own.Issuer, name) {
			previous = append(previous, name.String())
		}
	}
	return previous
}

// acceptsRemovedCA reports whether a member has yet to finish a rotation that this node has finished.
func (w *CertificateWatch) acceptsRemovedCA(seen seenCertificate) bool {
	return len(w.previousCAs(seen.accepts)) > 0 && len(w.previousCAs(w.ownCAs())) == 0
}

// Sync makes all nodes check their certificates now, and returns their CAs.
func (w *CertificateWatch) Sync(ctx context.Context) *apitypes.CertificatesSync {
	w.check(ctx)
	others := otherNodes(w.members)
	nodes := make([]apitypes.NodeCAs, len(others)+1)
	nodes[0] = apitypes.NodeCAs{Name: w.self.GetName(), Previous: w.previousCAs(w.ownCAs())}
	if own := w.tls.Certificate(); own != nil {
		nodes[0].Issuer = own.Issuer.String()
	}
	client := nodehttp.Client{Do: w.tls.OneShotTransport().RoundTrip, Secure: true, BytesMax: 1 << 16}
	var asking sync.WaitGroup
	for i, n := range others {
		node := &nodes[i+1]
		node.Name = n.GetName()
		node.Removed = n.removed
		if n.isDown(w.members) {
			continue
		}
		asking.Go(func() {
			checking, cancel := context.WithTimeout(ctx, shareTimeout)
			defer cancel()
			r := nodehttp.Request{Method: http.MethodPost, Address: addressOfMember(n.Member), Path: apitypes.SyncNodeCertificatePath}
			_, _, _ = client.Read(checking, r) // older nodes lack the route, but check by themselves every few seconds
			// A handshake that has ended before the list of CAs does not show whether the node has removed one.
			if seen := w.presented(ctx, n.GetApiAddress(), n.GetPeerAddress()); len(seen.accepts) > 0 {
				node.Issuer = seen.Issuer.String()
				node.Previous = w.previousCAs(seen.accepts)
			}
		})
	}
	asking.Wait()
	return &apitypes.CertificatesSync{Nodes: nodes}
}
