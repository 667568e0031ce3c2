package doctor

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"

	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// dial connects to an address, and closes the connection.
func dial(ctx context.Context, address string) error {
	conn, err := (&net.Dialer{Timeout: nodeapi.PeerTimeout}).DialContext(ctx, "tcp", address)
	if err == nil {
		conn.Close()
	}
	return plainDial(err)
}

// dialAll is dial for several addresses at the same time.
func dialAll(ctx context.Context, addresses []string) map[string]error {
	all := map[string]error{}
	var mu sync.Mutex
	var dialing sync.WaitGroup
	for _, address := range addresses {
		dialing.Go(func() {
			err := dial(ctx, address)
			mu.Lock()
			defer mu.Unlock()
			all[address] = err
		})
	}
	dialing.Wait()
	return all
}

// plainDial shortens the error of a dial, whose address the caller names.
func plainDial(err error) error {
	var timeout net.Error
	switch op, _ := errors.AsType[*net.OpError](err); {
	case err == nil:
		return nil
	case machine.Is(err, syscall.ECONNREFUSED):
		return errors.New("connection refused, nothing listens there")
	case errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Errorf("no answer within %v", nodeapi.PeerTimeout)
	case op != nil:
		return op.Err
	}
	return err
}

// served returns the certificate that a node presents to clients.
func (d *doctor) served(ctx context.Context, address string) (*x509.Certificate, error) {
	cfg, err := d.Remote.TLSConfig()
	if err != nil {
		return nil, err
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: nodeapi.PeerTimeout}, Config: cfg}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, plainDial(err)
	}
	defer conn.Close()
	if secure, ok := conn.(*tls.Conn); ok && len(secure.ConnectionState().PeerCertificates) > 0 {
		return secure.ConnectionState().PeerCertificates[0], nil
	}
	return nil, errors.New("no certificate")
}
