package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/gossip"
)

const (
	// memberCertificateAge is how long the valid certificate of a linked member is assumed to
	// stay in use.
	memberCertificateAge = time.Minute
	// handshakeTimeout limits the connection that reads a member's certificate.
	handshakeTimeout = 2 * time.Second
)

// Names of the alerts of accessAlerts.
const (
	alertRevoked       = "certificate_revoked"
	alertExpired       = "certificate_expired"
	alertClientExpires = "client_certificate_expires"
	alertIssuer        = "oidc_issuer_unavailable"
)

// seenCertificates are the certificates that the other members present. A node with an expired
// or revoked one cannot be asked for its status, so the others report it.
type seenCertificates struct {
	// byNode has a seenCertificate by node ID.
	byNode sync.Map
	// client is client.crt in the node's directory, which no node renews.
	client atomic.Pointer[x509.Certificate]
}

type seenCertificate struct {
	*x509.Certificate
	at time.Time
}

// readCertificates updates the certificates that may have changed.
func (n *Node) readCertificates(ctx context.Context, now time.Time) {
	var reading sync.WaitGroup
	for _, m := range n.gossip.Members() {
		value, known := n.seen.byNode.Load(m.NodeID)
		last, _ := value.(seenCertificate)
		switch {
		case m.Self || m.State != gossip.Alive:
			n.seen.byNode.Delete(m.NodeID)
		case !known || now.After(last.NotAfter) || now.Sub(last.at) > memberCertificateAge || !n.linked(m.NodeID):
			reading.Go(func() {
				if cert := n.cfg.presented(ctx, m.APIAddress); cert != nil {
					n.seen.byNode.Store(m.NodeID, seenCertificate{cert, now})
				} else {
					n.seen.byNode.Delete(m.NodeID)
				}
			})
		}
	}
	reading.Wait()
	if n.cfg.Certificates != nil {
		var client *x509.Certificate
		if c, err := certs.Load(n.cfg.Certificates.Dir(), certs.ClientOwner); err == nil && !c.Certificates[0].Leaf.Equal(n.cfg.certificate()) {
			client = c.Certificates[0].Leaf
		}
		n.seen.client.Store(client)
	}
}

// presented returns the certificate at a member's port for clients, or nil. It is not verified,
// and serves only for alerts.
func (c *Config) presented(ctx context.Context, address string) (cert *x509.Certificate) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	config := c.currentAPITLS().Clone()
	config.InsecureSkipVerify, config.NextProtos = true, nil
	config.VerifyConnection = func(s tls.ConnectionState) error {
		cert = s.PeerCertificates[0]
		return nil
	}
	if conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address); err == nil {
		conn.Close()
	}
	return cert
}

// accessAlerts returns the alerts about certificates and identity providers.
func (n *Node) accessAlerts(now time.Time) []api.Alert {
	var alerts []api.Alert
	check := func(name string, cert *x509.Certificate, at time.Time) {
		switch {
		case n.access != nil && n.access.Revoked(cert):
			alerts = append(alerts, api.Alert{
				Name: alertRevoked, Message: "the certificate of " + name + " is revoked, so the other nodes refuse it",
				Fix: "stop " + name + " and add a node with another name, or remove its entry from the access file and increase the revision",
			})
		case at.After(cert.NotAfter):
			alerts = append(alerts, api.Alert{
				Name: alertExpired, FailsCalls: true,
				Message: fmt.Sprintf("the certificate of %s expired at %s, so clients and nodes cannot connect to it", name, cert.NotAfter.UTC().Format(time.RFC3339)),
				Fix:     "renew it at its issuer or with 'ringmaster certs renew'; restart a node that joined with a token with a new --join-token",
			})
		}
	}
	if own := n.cfg.certificate(); own != nil {
		check(n.Name(), own, now)
	}
	for _, m := range n.gossip.Members() {
		value, _ := n.seen.byNode.Load(m.NodeID)
		if last, known := value.(seenCertificate); known && m.State == gossip.Alive {
			// A certificate that was valid when it was read may have been renewed since.
			check(cmp.Or(ring.MemberByID(n.table(), m.NodeID).GetName(), m.Name), last.Certificate, last.at)
		}
	}
	if client := n.seen.client.Load(); client != nil && now.After(certs.WarningTime(client)) {
		alerts = append(alerts, api.Alert{
			Name:    alertClientExpires,
			Message: fmt.Sprintf("%s on %s %s", filepath.Join(n.cfg.Certificates.Dir(), "client.crt"), n.Name(), expiryText(client.NotAfter, now)),
			Fix:     "renew it at its issuer or with 'ringmaster certs renew'",
		})
	}
	if n.access != nil {
		for _, err := range n.access.IssuerProblems() {
			alerts = append(alerts, api.Alert{
				Name: alertIssuer, Message: n.Name() + " " + err.Error(),
				Fix: "check the issuer and the network; its tokens are refused while the node has no keys from the last hour",
			})
		}
	}
	return alerts
}

// accessCollector exports the alerts of accessAlerts, and problems of the access file.
type accessCollector struct {
	n        *Node
	problems *prometheus.Desc
}

func newAccessCollector(n *Node) *accessCollector {
	return &accessCollector{n, prometheus.NewDesc("ringmaster_access_problems",
		"Problems with certificates, the access file and OIDC issuers that this node sees.", []string{"problem"}, nil)}
}

// Describe implements prometheus.Collector.
func (c *accessCollector) Describe(ch chan<- *prometheus.Desc) { ch <- c.problems }

// Collect implements prometheus.Collector.
func (c *accessCollector) Collect(ch chan<- prometheus.Metric) {
	if c.n.cfg.currentAPITLS() == nil {
		return
	}
	const fileProblem = "access_file"
	counts := map[string]float64{alertRevoked: 0, alertExpired: 0, alertClientExpires: 0, alertIssuer: 0, fileProblem: 0}
	for _, a := range c.n.accessAlerts(time.Now()) {
		counts[a.Name]++
	}
	if c.n.access != nil && c.n.access.Problem() != nil {
		counts[fileProblem]++
	}
	for name, count := range counts {
		ch <- gaugeOf(c.problems, count, name)
	}
}

// expiryText says when something expires, or expired.
func expiryText(expires, now time.Time) string {
	const day = 24 * time.Hour
	switch left := expires.Sub(now); {
	case left < 0:
		return "expired on " + expires.Format(time.DateOnly)
	case left < 2*day:
		return "expires at " + expires.UTC().Format(time.RFC3339)
	default:
		return fmt.Sprintf("expires in %d days, on %s", left/day, expires.Format(time.DateOnly))
	}
}
