package certdir

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/lineage"
)

// This file connects to nodes with a CA's key instead of a client certificate.

// adminName is the administrator that a CA's key stands for, as the audit log shows it.
const adminName = "cluster-secret"

// Reasons why a node does not accept a secret.
var (
	ErrOutdated     = errors.New("the cluster secret is outdated")
	ErrOtherCluster = errors.New("the cluster secret belongs to another cluster")
)

// errCARemoved ends a handshake with a node that can still prove its identity to a previous CA, but no longer accepts that CA.
var errCARemoved = errors.New("the node no longer accepts this CA")

// TLS returns the configuration of an administrator. Without admin, it only verifies the nodes, for a client with a token.
func (s *Secret) TLS(admin bool) (*tls.Config, error) { return clientTLS(s.authority, admin) }

// AdminTLS returns the configuration of an administrator, for a directory with the CA's key but no client certificate.
func (d *Dir) AdminTLS() (*tls.Config, error) {
	authority, err := d.authority()
	if err != nil {
		return nil, err
	}
	return clientTLS(authority, true)
}

func clientTLS(authority *certs.Authority, admin bool) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: x509.NewCertPool()}
	c.RootCAs.AppendCertsFromPEM(authority.Roots())
	if !admin {
		return c, nil
	}
	// The key stays in this process, and commands such as watch may run for weeks.
	pair, err := authority.Client(adminName, []string{"admin"}, 0)
	if err != nil {
		return nil, err
	}
	own, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	c.GetClientCertificate = func(node *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		if node.SupportsCertificate(&own) != nil {
			return nil, errCARemoved
		}
		return &own, nil
	}
	return c, err
}

// AnyNode makes a configuration accept any node of its cluster, whose certificate need not have the address that was dialed.
func AnyNode(base *tls.Config) *tls.Config {
	config := base.Clone()
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(s tls.ConnectionState) error {
		between := x509.NewCertPool()
		for _, c := range s.PeerCertificates[1:] {
			between.AddCert(c)
		}
		if _, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: config.RootCAs, Intermediates: between}); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
		}
		return nil
	}
	return config
}

// Rejection returns [ErrOutdated] or [ErrOtherCluster] if the secret caused the error of a connection, and otherwise nil.
func (s *Secret) Rejection(err error) error {
	if errors.Is(err, errCARemoved) {
		return ErrOutdated
	}
	failed, ok := errors.AsType[*tls.CertificateVerificationError](err)
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); !ok || !unknown {
		return nil
	}
	return s.compare(failed.UnverifiedCertificates[0].Issuer)
}

// compare returns why the secret does not fit the CA of a node. It returns nil if that CA is the same or an older one.
func (s *Secret) compare(ca pkix.Name) error {
	own := s.authority.Certificate().Subject
	switch {
	case !lineage.Related(ca, own):
		return ErrOtherCluster
	case lineage.Replaces(ca, own):
		return ErrOutdated
	}
	return nil
}
