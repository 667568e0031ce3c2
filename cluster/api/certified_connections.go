package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
)

// recheckInterval is how often the server looks for a change of the CAs, and how long the requests of a removed CA's
// connection then have to finish.
const recheckInterval = 2 * time.Second

// A rotatingPort is a listener whose CAs can change while its connections are open.
type rotatingPort interface {
	ClientCAs() *x509.CertPool
}

// certifiedConnections ends the connections whose client certificate is from a CA that was removed. TLS verifies a certificate
// only in the handshake. It is safe for concurrent use.
type certifiedConnections struct {
	port atomic.Pointer[rotatingPort]
	// open has each *certifiedConn with a certificate and a request as a key.
	open sync.Map
}

type certifiedConn struct {
	// conn is weak, because net/http does not report the end of a connection that a handler has taken over.
	conn         weak.Pointer[tls.Conn]
	firstRequest sync.Once
	// refused means that the CA was removed before the first request.
	refused bool
	// roots are the CAs of the last verification.
	roots  *x509.CertPool
	ending atomic.Bool
}

type certifiedKey struct{}

// follow checks connections against the CAs of a port until stop is called.
func (s *certifiedConnections) follow(port rotatingPort) (stop func()) {
	s.port.Store(&port)
	stopped := make(chan struct{})
	go func() {
		next := time.NewTicker(recheckInterval)
		defer next.Stop()
		for {
			select {
			case <-stopped:
				return
			case <-next.C:
				s.recheck(port.ClientCAs())
			}
		}
	}()
	return func() { close(stopped) }
}

func (s *certifiedConnections) recheck(roots *x509.CertPool) {
	for key := range s.open.Range {
		c, _ := key.(*certifiedConn)
		switch conn := c.conn.Value(); {
		case conn == nil:
			s.open.Delete(c)
		case c.ending.Load():
			s.open.Delete(c)
			streams.CloseNow(conn)
		case !c.roots.Equal(roots):
			c.verify(conn.ConnectionState().PeerCertificates, roots)
		}
	}
}

func withCertified(ctx context.Context, conn net.Conn) context.Context {
	if secure, ok := conn.(*tls.Conn); ok {
		return context.WithValue(ctx, certifiedKey{}, &certifiedConn{conn: weak.Make(secure)})
	}
	return ctx
}

// admit follows the connection of a request. If that is about to end, the response says so, and a client that has a new
// certificate reconnects without a failed call.
func (s *certifiedConnections) admit(w http.ResponseWriter, r *http.Request) {
	port := s.port.Load()
	if port == nil || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return
	}
	c, own := r.Context().Value(certifiedKey{}).(*certifiedConn)
	if !own {
		return
	}
	c.firstRequest.Do(func() {
		// The CA may have been removed since the handshake.
		c.verify(r.TLS.PeerCertificates, (*port).ClientCAs())
		c.refused = c.ending.Load()
		s.open.Store(c, nil)
	})
	if c.refused {
		panic(http.ErrAbortHandler)
	}
	if c.ending.Load() {
		w.Header().Set("Connection", "close")
	}
}

func (c *certifiedConn) verify(chain []*x509.Certificate, roots *x509.CertPool) {
	options := x509.VerifyOptions{
		Roots: roots, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)
	}
	_, err := chain[0].Verify(options)
	c.roots = roots
	c.ending.Store(err != nil)
}
