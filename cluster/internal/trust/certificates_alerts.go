package trust

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// memberCertificateAge is how long the valid certificate of a linked member is assumed to
	// stay in use.
	memberCertificateAge = time.Minute
	// handshakeTimeout limits the connection that reads a member's certificate.
	handshakeTimeout = 2 * time.Second
)

// Names of the alerts of Alerts.
const (
	alertRevoked       = "certificate_revoked"
	alertExpired       = "certificate_expired"
	alertClientExpires = "client_certificate_expires"
	alertIssuer        = "oidc_issuer_unavailable"
	alertOutdated      = "access_file_rejected"
)

// seenCertificate is the certificate that a member presented at some time.
type seenCertificate struct {
	*x509.Certificate
	at time.Time
}

// Read reads the certificates of other members that may have changed.
func (w *CertificateWatch) Read(ctx context.Context, now time.Time) {
	var reading sync.WaitGroup
	for _, m := range w.gossip() {
		value, known := w.seen.Load(m.NodeID)
		last, _ := value.(seenCertificate)
		switch {
		case m.Self || m.State != gossip.Alive:
			w.seen.Delete(m.NodeID)
		case !known || now.After(last.NotAfter) || now.Sub(last.at) > memberCertificateAge || !w.members.Linked(m.NodeID):
			reading.Go(func() {
				if cert := w.presented(ctx, m.APIAddress); cert != nil {
					w.seen.Store(m.NodeID, seenCertificate{cert, now})
				} else {
					w.seen.Delete(m.NodeID)
				}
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

// presented returns the certificate at a member's port for clients, or nil. It is not verified,
// and serves only for alerts.
func (w *CertificateWatch) presented(ctx context.Context, address string) (cert *x509.Certificate) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	config := w.tls.CurrentAPI().Clone()
	config.InsecureSkipVerify, config.NextProtos = true, nil
	config.VerifyConnection = func(s tls.ConnectionState) error {
		cert = s.PeerCertificates[0]
		return nil
	}
	if conn, err := sched.DialWith(ctx, &tls.Dialer{Config: config}, "tcp", address); err == nil {
		conn.Close()
	}
	return cert
}

// Alerts returns the alerts about certificates and identity providers.
func (w *CertificateWatch) Alerts(now time.Time) []apitypes.Alert {
	var alerts []apitypes.Alert
	check := func(name string, cert *x509.Certificate, at time.Time) {
		switch {
		case w.tls.Revoked(cert):
			alerts = append(alerts, apitypes.Alert{
				Name: alertRevoked, Message: "the certificate of " + name + " is revoked, so the other nodes refuse it",
				Fix: "stop " + name +
					" and add a node with another name, or remove its entry from the access file and increase the revision",
			})
		case at.After(cert.NotAfter):
			alerts = append(alerts, apitypes.Alert{
				Name: alertExpired, FailsCalls: true,
				Message: fmt.Sprintf("the certificate of %s expired at %s, so clients and nodes cannot connect to it",
					name, cert.NotAfter.UTC().Format(time.RFC3339)),
				Fix: "renew it at its issuer or with 'ringmaster certs renew'; " +
					"restart a node that joined with a token with a new --join-token",
			})
		}
	}
	if own := w.tls.Certificate(); own != nil {
		check(w.self.GetName(), own, now)
	}
	for _, m := range w.gossip() {
		value, _ := w.seen.Load(m.NodeID)
		if last, known := value.(seenCertificate); known && m.State == gossip.Alive {
			// A certificate that was valid when it was read may have been renewed since.
			check(cmp.Or(ring.MemberByID(w.members.Table(), m.NodeID).GetName(), m.Name), last.Certificate, last.at)
		}
	}
	if client := w.client.Load(); client != nil && now.After(certs.WarningTime(client)) {
		alerts = append(alerts, apitypes.Alert{
			Name: alertClientExpires,
			Message: fmt.Sprintf("%s on %s %s",
				filepath.Join(w.tls.Source.Dir(), "client.crt"), w.self.GetName(), expiryText(client.NotAfter, now)),
			Fix: "renew it at its issuer or with 'ringmaster certs renew'",
		})
	}
	for _, name := range w.tls.Outdated() {
		alerts = append(alerts, apitypes.Alert{
			Name:    alertOutdated,
			Message: name + " cannot read the access file of " + w.self.GetName() + ", so it misses all edits, including revocations",
			Fix:     "upgrade " + name + ", or remove the entries for end users from the access file",
		})
	}
	if w.tls.Policy != nil {
		for _, err := range w.tls.Policy.IssuerProblems() {
			alerts = append(alerts, apitypes.Alert{
				Name: alertIssuer, Message: w.self.GetName() + " " + err.Error(),
				Fix: "check the issuer and the network; its tokens are refused while the node has no keys from the last hour",
			})
		}
	}
	return alerts
}

// Problems counts the alerts by name, and the problems of the access file. It returns nil for a
// node without TLS.
func (w *CertificateWatch) Problems(now time.Time) map[string]int {
	if !w.tls.Secure() {
		return nil
	}
	const fileProblem = "access_file"
	counts := map[string]int{alertRevoked: 0, alertExpired: 0, alertClientExpires: 0, alertIssuer: 0, alertOutdated: 0, fileProblem: 0}
	for _, a := range w.Alerts(now) {
		counts[a.Name]++
	}
	if w.tls.Policy != nil && w.tls.Policy.Problem() != nil {
		counts[fileProblem]++
	}
	return counts
}
