package api

import (
	"log"
	"log/slog"
	"net"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/internal/loglimit"
)

// serverLog receives the messages of net/http. Rejected certificates are warnings, because
// the client only learns that it was rejected; others are for debugging.
type serverLog struct {
	logger *slog.Logger
	// hosts limits the warnings about each host.
	hosts loglimit.Limiter[string]
}

func newServerLog(logger *slog.Logger) *log.Logger { //nolint:forbidigo // net/http needs this type
	return log.New(&serverLog{logger: logger}, "", 0) //nolint:forbidigo // likewise
}

// Write implements io.Writer.
func (s *serverLog) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	failure, found := strings.CutPrefix(text, "http: TLS handshake error from ")
	from, reason, _ := strings.Cut(failure, ": ")
	switch {
	case !found || !strings.Contains(reason, "certificate") || !s.hosts.Allow(hostOf(from)):
		s.logger.Debug("client port", "message", text)
	case strings.HasPrefix(reason, "remote error"):
		s.logger.Warn("a client rejected this node's certificate", "from", from, "reason", reason)
	default:
		s.logger.Warn("client rejected: no valid certificate", "from", from, "reason", reason)
	}
	return len(line), nil
}

// hostOf returns an address without its port, which differs for each connection.
func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}
