package noderun

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// debugConnectionsMax keeps the debug listener from taking the node's descriptors. Further connections wait.
const debugConnectionsMax = 16

// serveDebug serves a handler until the context ends, with TLS unless secure is nil. Profiles
// expose memory, so only loopback addresses are allowed.
func serveDebug(ctx context.Context, address string, handler http.Handler, secure *tls.Config) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return exit.Errorf(exit.Usage, "--debug-listen: %w", err)
	}
	if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return exit.Errorf(exit.Usage,
			"--debug-listen %s: profiles expose memory, so only loopback addresses are allowed; listen on 127.0.0.1", address)
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return exit.Errorf(exit.Usage, "--debug-listen: %w", err)
	}
	listener = netutil.LimitListener(listener, debugConnectionsMax)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: 5 * time.Second, TLSConfig: secure}
	go func() {
		if secure != nil {
			_ = server.ServeTLS(listener, "", "")
			return
		}
		_ = server.Serve(listener)
	}()
	context.AfterFunc(ctx, func() { _ = server.Close() })
	return nil
}
