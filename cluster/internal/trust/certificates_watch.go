package trust

import (
	"context"
	"crypto/x509"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/renewal"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// certificatesInterval is how often a node looks for new certificates.
	certificatesInterval = 5 * time.Second
	// expiryPause is the time between two log messages about a certificate that expires soon.
	expiryPause = 24 * time.Hour
)

// A CertificateWatch renews a running node's certificate, and reports certificates that expire or are revoked.
// Status, Alerts and Problems are safe for concurrent use, and work without Run.
//
// A node with an expired or revoked certificate cannot be asked for its status. So each node also
// reads the certificates that the other members present, and reports problems on their behalf.
type CertificateWatch struct {
	tls     *TLS
	self    *messages.Member
	members Members
	gossip  func() []gossip.Member
	logger  *slog.Logger
	// share is nil without access rules.
	share *Share
	// renewing has an element while Renew runs.
	renewing chan struct{}
	// renewal is nil if the node renews its certificate without other nodes, or has certificates that never change.
	renewal *renewal.Client

	// seen maps the node ID of each other live member to its seenCertificate.
	seen sync.Map
	// client is client.crt in the node's directory, which no node renews.
	client atomic.Pointer[x509.Certificate]
	// warned is when expiring certificates were last logged.
	warned time.Time
}

// NewCertificateWatch returns the watch of the node self. seen returns the nodes that gossip sees. share may be nil.
func NewCertificateWatch(
	t *TLS, self *messages.Member, members Members, seen func() []gossip.Member, share *Share, logger *slog.Logger,
) *CertificateWatch {
	return &CertificateWatch{
		tls: t, self: self, members: members, gossip: seen, logger: logger, renewal: RenewalClient(t, self, members.Table),
		share: share, renewing: make(chan struct{}, 1),
	}
}

// Run renews, checks and reads certificates until the context ends. It needs TLS on the port for
// clients.
func (w *CertificateWatch) Run(ctx context.Context) {
	if apitypes.ServerOnly(w.tls.Certificate()) {
		w.logger.Warn("the node's certificate does not suit a cluster", "reason", "it "+apitypes.ServerOnlyAdvice)
	}
	next := time.NewTicker(certificatesInterval)
	defer next.Stop()
	var nextRenewal time.Time
	for {
		now := time.Now()
		if now.After(nextRenewal) {
			nextRenewal = now.Add(w.Renew(ctx))
		}
		w.logExpiring(now)
		w.Read(ctx, now)
		select {
		case <-next.C:
		case <-ctx.Done():
			return
		}
	}
}

func (w *CertificateWatch) logExpiring(now time.Time) {
	expiring := slices.DeleteFunc(w.tls.Expiries(), func(e certs.Expiry) bool { return !now.After(e.Warning) })
	if len(expiring) == 0 {
		w.warned = time.Time{}
		return
	}
	if now.Sub(w.warned) < expiryPause {
		return
	}
	w.warned = now
	for _, e := range expiring {
		logger := w.logger.With("certificate", e.Certificate, "subject", e.Subject, "issuer", e.Issuer, "expires", e.Expires)
		if e.Certificate == apitypes.PublicCertificate && now.After(e.Expires) {
			logger.Warn("certificate has expired; renew it at its issuer")
		} else if e.Certificate == apitypes.PublicCertificate {
			logger.Warn("certificate expires soon; renew it at its issuer")
		} else {
			logger.Warn("certificate expires soon; replace it with 'ringmaster certs renew' or at its issuer")
		}
	}
}

// Status returns the node's certificates for its status.
func (w *CertificateWatch) Status(now time.Time) []apitypes.CertificateStatus {
	var list []apitypes.CertificateStatus
	for _, e := range w.tls.Expiries() {
		s := apitypes.CertificateStatus{Certificate: e.Certificate, Subject: e.Subject, Issuer: e.Issuer, Expires: e.Expires.UTC()}
		if now.After(e.Warning) {
			what := "the certificate of " + w.self.GetName()
			fix := ", or with: ringmaster certs renew"
			switch e.Certificate {
			case "ca":
				what, fix = "the CA "+e.Subject, fix+" --ca"
			case apitypes.PublicCertificate:
				what = "the public certificate of " + w.self.GetName()
				fix = ""
			}
			s.Warning = what + " " + expiryText(e.Expires, now) + "; renew it at its issuer" + fix
		}
		list = append(list, s)
	}
	return list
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
