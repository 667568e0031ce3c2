package backend

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func responseStatus(h http.Handler, r *http.Request) int {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Code
}

func TestRulesOfThePortApply(t *testing.T) {
	rejected := errors.New("rejected")
	strict := &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert}
	for _, test := range []struct {
		about, local string
		port         *tls.Config
		insecure     bool
		want         int
	}{
		{"loopback", "127.0.0.1", nil, false, 200},
		{"the network", "192.0.2.1", nil, false, 403},
		{"the network, insecure", "192.0.2.1", nil, true, 200},
		{"the network, with TLS", "192.0.2.1", &tls.Config{}, false, 200},
		{"any certificate is required", "127.0.0.1", &tls.Config{ClientAuth: tls.RequireAnyClientCert}, false, 401},
		{
			"a config per client", "127.0.0.1",
			&tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return strict, nil }}, false, 401,
		},
		{"VerifyConnection", "127.0.0.1", &tls.Config{VerifyConnection: func(tls.ConnectionState) error { return rejected }}, false, 401},
		{"VerifyPeerCertificate", "127.0.0.1", &tls.Config{
			ClientAuth: tls.RequestClientCert, VerifyPeerCertificate: func([][]byte, [][]*x509.Certificate) error { return rejected },
		}, false, 401},
	} {
		h := NewMount(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), test.port, test.insecure)
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(test.local)})
		if got := responseStatus(h, httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)); got != test.want {
			t.Errorf("%s: got %d, want %d", test.about, got, test.want)
		}
	}
}

func TestRefuseWaitsAndCloseCancels(t *testing.T) {
	started := make(chan struct{})
	h := NewMount(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		close(started)
		<-r.Context().Done()
	}), nil, false)
	go responseStatus(h, httptest.NewRequest(http.MethodGet, "/", nil))
	<-started
	drained := h.Refuse()
	if got := responseStatus(h, httptest.NewRequest(http.MethodGet, "/", nil)); got != http.StatusServiceUnavailable {
		t.Errorf("a new request: got %d, want 503", got)
	}
	select {
	case <-drained:
		t.Error("drained with a request in flight")
	default:
	}
	h.Close()
	<-drained
}

func TestEventSourceReturnsToAStoppedNode(t *testing.T) {
	h := NewMount(http.NotFoundHandler(), nil, true)
	h.Close()
	w := httptest.NewRecorder()
	r := httptest.NewRequest(http.MethodGet, "/v1/actors/counter/a/Get/live", nil)
	r.Header.Set("Accept", "text/event-stream")
	h.ServeHTTP(w, r)
	if w.Code != http.StatusOK || !strings.HasPrefix(w.Body.String(), "event: problem\ndata: {\"code\":\"unavailable\"") {
		t.Errorf("got %d %q", w.Code, w.Body)
	}
}
