package calls

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/cluster/internal/clientcert"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/routes"
	"github.com/ringmaster/ringmaster/messages"
)

// A client that reaches only one address sends its requests for other members there, and that node relays them through a tunnel.
// The relay presents no credentials of its own. It passes on the client's token, and vouches for the client's address and
// certificate, so the target decides as if the client had connected to it. The target believes this only from a tunnel, whose
// handshake has authenticated a node.

// Headers in which a relay describes its client.
const (
	headerClientAddress = "Ringmaster-Client-Address"
	// headerClientCertificate has one value for each certificate of the chain, in base64.
	headerClientCertificate = "Ringmaster-Client-Certificate"
)

// Tunnels connects to the API of other nodes.
type Tunnels interface {
	// Open connects to a node, and presents no credentials to its API. The error wraps [errors.ErrUnsupported] if the node
	// may be up, but cannot take relayed requests.
	Open(ctx context.Context, nodeID string) (conn net.Conn, name string, err error)
}

// Relay handles the requests that name their node.
type Relay struct {
	// Tunnels is nil if nothing is relayed.
	Tunnels   Tunnels
	Forwarder *Forwarder
	Self      func() string
	// TLS is the configuration of the port for clients, or nil.
	TLS *tls.Config
}

type tunnelKey struct{}

// WithTunnel marks the context of a connection that is a tunnel. secure means that a certificate has authenticated the other node.
func WithTunnel(ctx context.Context, secure bool) context.Context {
	return context.WithValue(ctx, tunnelKey{}, secure)
}

// Receive returns a request as its client has meant it: without the node in its path and, after a relay, with the client's address
// and certificate. other is the ID of the node that the request is for, unless that is this one. The request is usable even with a
// problem.
func (rl *Relay) Receive(w http.ResponseWriter, r *http.Request) (_ *http.Request, other string, _ *httpio.Problem) {
	rest, named := strings.CutPrefix(r.URL.Path, apitypes.NodesPath)
	id, path, _ := strings.Cut(rest, "/")
	only := r.Header.Get(apitypes.HeaderForNode)
	if !named && only == "" {
		return r, "", nil
	}
	w.Header().Set(apitypes.HeaderDelivery, apitypes.DeliveryRefused)
	if only != "" && only != rl.Self() {
		return r, "", httpio.NewProblem(http.StatusMisdirectedRequest, "invalid", "the request is for another node; nothing was changed")
	}
	r = r.Clone(r.Context())
	r.Header.Del(apitypes.HeaderForNode) // this node may forward a call
	if named {
		r.URL.Path = "/" + path
		r.URL.RawPath = strings.TrimPrefix(r.URL.RawPath, apitypes.NodesPath+id)
		r.RequestURI = strings.Replace(r.RequestURI, apitypes.NodesPath+id, "", 1)
	}
	secure, tunneled := r.Context().Value(tunnelKey{}).(bool)
	// A node that sends its own request, or forwards a call with the headers of its client, presents its certificate.
	relayed := named && tunneled && r.Header.Get(headerClientAddress) != "" && (r.TLS == nil || len(r.TLS.PeerCertificates) == 0)
	if named && id != rl.Self() {
		if id == "" || relayed {
			return r, "", httpio.Invalid("the path must be %s{node ID}/{path}, and only one node may relay it", apitypes.NodesPath)
		}
		return r, id, nil
	}
	w.Header().Set(apitypes.HeaderDelivery, apitypes.Delivered)
	if !relayed {
		return r, "", nil
	}
	r.RemoteAddr = r.Header.Get(headerClientAddress)
	if !secure || r.TLS == nil {
		return r, "", nil
	}
	state, err := rl.vouched(*r.TLS, r.Header.Values(headerClientCertificate))
	if err != nil {
		return r, "", httpio.NewProblem(http.StatusUnauthorized, apitypes.CodeUnauthenticated, "this node rejects the client's certificate")
	}
	r.TLS = state
	return r.WithContext(clientcert.WithVouched(r.Context())), "", nil
}

// vouched returns the state of a connection whose client has presented a chain of certificates to this node.
func (rl *Relay) vouched(state tls.ConnectionState, chain []string) (*tls.ConnectionState, error) {
	for _, text := range chain {
		der, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			return nil, err
		}
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		state.PeerCertificates = append(state.PeerCertificates, cert)
	}
	return clientcert.Verify(rl.TLS, &state)
}

// Match returns the route of a request for another node.
func (rl *Relay) Match(nodeID string) httpio.Match {
	return httpio.MatchTo(routes.Relay, httpio.Target{}, func(w http.ResponseWriter, r *http.Request) { rl.serve(w, r, nodeID) })
}

func (rl *Relay) serve(w http.ResponseWriter, r *http.Request, nodeID string) {
	if r.URL.Path == apitypes.SocketPath || r.URL.Path == wire.LinkPath {
		httpio.Invalid("links and WebSockets are not relayed; any node serves them").Write(w)
		return
	}
	self := rl.Forwarder.Names.Self()
	var conn net.Conn
	name, err := "", errors.ErrUnsupported
	if rl.Tunnels != nil {
		conn, name, err = rl.Tunnels.Open(r.Context(), nodeID)
	}
	if err != nil {
		w.Header().Set(apitypes.HeaderDelivery, apitypes.DeliveryFailed)
		p := httpio.Unavailable(fmt.Sprintf("%s cannot relay the request: %v", self, err))
		if errors.Is(err, errors.ErrUnsupported) {
			p = httpio.Conflict(p.Message)
		}
		p.Write(w)
		return
	}
	defer conn.Close()
	w.Header().Del(apitypes.HeaderDelivery) // the target sets it
	rl.Forwarder.pass(w, r, hop{
		// Each request has its own tunnel, so the current revocations apply to it, and net/http never repeats it. The request does
		// not announce that: after "Connection: close", earlier releases reset a connection whose body they have not read.
		transport: &http.Transport{
			DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }, DisableCompression: true,
		},
		address: func(out *http.Request) { addressRelayed(out, nodeID) },
		unanswered: func(err error) *httpio.Problem {
			w.Header().Set(apitypes.HeaderDelivery, apitypes.DeliveryUnknown)
			message := fmt.Sprintf("%s relayed the request to %s and got no answer: %v; it may have run", self, name, err)
			return httpio.ProblemOf(&actors.Error{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: message}, rl.Forwarder.Names)
		},
	})
}

// addressRelayed addresses the copy of a client's request to its node, and describes the client.
func addressRelayed(r *http.Request, nodeID string) {
	prefix := apitypes.NodesPath + nodeID
	r.URL = &url.URL{
		Scheme: "http", Host: "tunnel", Path: prefix + r.URL.Path, RawPath: prefix + r.URL.EscapedPath(), RawQuery: r.URL.RawQuery,
	}
	h := r.Header
	h.Set(headerClientAddress, r.RemoteAddr)
	h.Del(headerClientCertificate)
	if r.TLS != nil && len(r.TLS.VerifiedChains) > 0 {
		for _, cert := range r.TLS.PeerCertificates {
			h.Add(headerClientCertificate, base64.StdEncoding.EncodeToString(cert.Raw))
		}
	}
}
