package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/renewal"
	"github.com/ringmaster/ringmaster/cluster/transport"
)

// apiTLS returns the configuration of the port for clients. auth applies to Certificates.
func (c *Config) apiTLS(auth tls.ClientAuthType) *tls.Config {
	if c.Certificates != nil {
		return c.Certificates.Server(auth)
	}
	return c.APITLS
}

// currentAPITLS returns the configuration for one connection to another node's port for
// clients.
func (c *Config) currentAPITLS() *tls.Config {
	if c.Certificates != nil {
		return c.Certificates.Config()
	}
	return c.APITLS
}

// peerTLS returns a function for transport.Config.CurrentTLS.
func (c *Config) peerTLS() func() *tls.Config {
	if c.Certificates != nil {
		return c.Certificates.Config
	}
	return func() *tls.Config { return c.PeerTLS }
}

// forward returns the client for requests to other nodes.
func (c *Config) forward() *http.Transport {
	// Without pings, requests would keep using a dead HTTP/2 connection.
	t := &http.Transport{ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{SendPingTimeout: 10 * time.Second, PingTimeout: 10 * time.Second}}
	if c.currentAPITLS() == nil {
		return t
	}
	t.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		current := c.currentAPITLS().Clone()
		current.NextProtos = []string{"h2", "http/1.1"}
		conn, err := (&tls.Dialer{Config: current}).DialContext(ctx, network, address)
		if secure, ok := conn.(*tls.Conn); ok && c.revoked != nil && c.revoked(secure.ConnectionState().PeerCertificates[0]) {
			conn.Close()
			return nil, &net.OpError{Op: "dial", Net: network, Addr: conn.RemoteAddr(), Err: transport.ErrCertificateRevoked}
		}
		return conn, err
	}
	return t
}

// certificate returns the certificate that other nodes see; nil: none, or it is not known.
func (c *Config) certificate() *x509.Certificate {
	if config := c.peerTLS()(); config != nil && len(config.Certificates) > 0 {
		return config.Certificates[0].Leaf
	}
	return nil
}

// certificateName returns the node name that the certificate was issued for, or "".
func (c *Config) certificateName() string {
	cert := c.certificate()
	if cert == nil || cert.Subject.CommonName == "" || cert.VerifyHostname(cert.Subject.CommonName) != nil {
		return ""
	}
	return cert.Subject.CommonName
}

// checkCertificateName logs if other nodes will reject the certificate.
func (n *Node) checkCertificateName() {
	cert := n.cfg.certificate()
	if cert == nil || cert.VerifyHostname(n.ID()) == nil || cert.VerifyHostname(n.Name()) == nil {
		return
	}
	n.logger.Warn("the certificate is not valid for this node's name, so other nodes will reject it; set --name to a name in the certificate, or create one with 'ringmaster certs node'",
		"certificate", cert.Subject.String(), "names", cert.DNSNames)
}

const (
	// certificatesInterval is how often a node looks for new certificates.
	certificatesInterval = 5 * time.Second
	// expiryPause is the time between two log messages about a certificate that expires soon.
	expiryPause = 24 * time.Hour
)

// certificateWatch looks for new certificates while no connection needs one, renews the node's
// own, and logs certificates that expire soon.
type certificateWatch struct {
	n       *Node
	stop    context.CancelFunc
	running sync.WaitGroup
	warned  time.Time
	// renewal is nil if the node has the CA's key, or certificates that never change.
	renewal   *renewal.Client
	nextRenew time.Time
}

func (n *Node) watchCertificates() *certificateWatch {
	if n.cfg.currentAPITLS() == nil {
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	w := &certificateWatch{n: n, stop: stop, renewal: n.renewalClient()}
	w.running.Go(func() { w.run(ctx) })
	return w
}

func (w *certificateWatch) run(ctx context.Context) {
	next := time.NewTicker(certificatesInterval)
	defer next.Stop()
	for {
		now := time.Now()
		if now.After(w.nextRenew) {
			w.nextRenew = now.Add(w.renew(ctx))
		}
		w.check(now)
		w.n.readCertificates(ctx, now)
		select {
		case <-next.C:
		case <-ctx.Done():
			return
		}
	}
}

func (w *certificateWatch) check(now time.Time) {
	expiring := w.n.cfg.expiring(now)
	if len(expiring) == 0 {
		w.warned = time.Time{}
		return
	}
	if now.Sub(w.warned) < expiryPause {
		return
	}
	w.warned = now
	for _, e := range expiring {
		w.n.logger.Warn("certificate expires soon; replace it with 'ringmaster certs renew' or at its issuer",
			"certificate", e.Certificate, "subject", e.Subject, "issuer", e.Issuer, "expires", e.Expires)
	}
}

// expiring returns the node's certificates that expire soon or have expired.
func (c *Config) expiring(now time.Time) []certs.Expiry {
	var soon []certs.Expiry
	for _, e := range certs.Expiries(c.currentAPITLS()) {
		if now.After(e.Warning) {
			soon = append(soon, e)
		}
	}
	return soon
}

// certificateStatus returns the node's certificates for its status.
func (n *Node) certificateStatus(now time.Time) []api.CertificateStatus {
	var list []api.CertificateStatus
	for _, e := range certs.Expiries(n.cfg.currentAPITLS()) {
		s := api.CertificateStatus{Certificate: e.Certificate, Subject: e.Subject, Issuer: e.Issuer, Expires: e.Expires.UTC()}
		if now.After(e.Warning) {
			what, fix := "the certificate of "+n.Name(), "ringmaster certs renew"
			if e.Certificate == "ca" {
				what, fix = "the CA "+e.Subject, "ringmaster certs renew --ca"
			}
			s.Warning = what + " " + expiryText(e.Expires, now) + "; renew it at its issuer, or with: " + fix
		}
		list = append(list, s)
	}
	return list
}

// certificateCollector exports when the node's certificates expire.
type certificateCollector struct {
	cfg             *Config
	expiry, warning *prometheus.Desc
}

func newCertificateCollector(cfg *Config) *certificateCollector {
	return &certificateCollector{
		cfg,
		prometheus.NewDesc("ringmaster_certificate_expiry_timestamp_seconds", "When the node's certificate and its CA expire.", []string{"certificate"}, nil),
		prometheus.NewDesc("ringmaster_certificate_warning_timestamp_seconds", "When the renewal of the node's certificate and of its CA is overdue.", []string{"certificate"}, nil),
	}
}

// Describe implements prometheus.Collector.
func (c *certificateCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- c.expiry
	ch <- c.warning
}

// Collect implements prometheus.Collector.
func (c *certificateCollector) Collect(ch chan<- prometheus.Metric) {
	for _, e := range certs.Expiries(c.cfg.currentAPITLS()) {
		ch <- gaugeOf(c.expiry, float64(e.Expires.Unix()), e.Certificate)
		ch <- gaugeOf(c.warning, float64(e.Warning.Unix()), e.Certificate)
	}
}

func (w *certificateWatch) close() {
	if w != nil {
		w.stop()
		w.running.Wait()
	}
}
