package enroll

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Paths of the API. JoinPath is open: GET returns the CA's certificate, and POST needs a token.
const (
	JoinPath   = "/v1/join"
	TokensPath = "/v1/join-tokens"
	RevokePath = TokensPath + "/revoke"
)

// Limits of tokens.
const (
	ttlMax  = 30 * 24 * time.Hour
	usesMax = 1000
)

// Server creates join tokens and admits nodes that present such a token.
type Server struct {
	// Dir is the directory with the CA's key. A node without the key sends requests for
	// tokens to a node with the key.
	Dir string
	// Node returns the node's current name, address for clients and other facts.
	Node func() NodeInfo
	// Peers sends a request to the other members, until one accepts it.
	Peers func(r *http.Request, body []byte, accept func(*http.Response) bool) error
	// Audit records who was admitted and rejected. It may be nil.
	Audit *access.AuditLog
	// Secure means that the nodes use certificates.
	Secure bool
	// Open means that clients without a certificate can connect, as new nodes do.
	Open bool
	// AccessFile is the file that defines the roles, which all nodes need; empty: there are no roles.
	AccessFile string
	// Policy holds the rules of AccessFile that are in force; nil: there are no rules.
	Policy *access.Policy
	Logger *slog.Logger

	// mu makes the changes of tokens atomic, so that a use cannot undo a revocation.
	mu sync.Mutex
	// rules is the access file that was parsed last, because a list of join tokens looks up the creator of each.
	rules atomic.Pointer[parsedRules]
}

// NodeInfo is what new nodes need to know about the cluster.
type NodeInfo struct {
	Name string
	// Address is the host:port for clients.
	Address string
	// Gossip are the gossip addresses of members that run.
	Gossip []string
	// GossipKeys are the keys in use; the first one encrypts.
	GossipKeys [][]byte
	// Members are the members and the nodes that are about to join.
	Members []MemberInfo
}

// MemberInfo is a node whose name new nodes must not get.
type MemberInfo struct {
	Name, NodeID string
	// Address is its host:port for clients.
	Address string
	// Running is false if another node may take its place.
	Running bool
}

// joinRequest is the body of POST JoinPath.
type joinRequest struct {
	ID     string `json:"id"`
	Secret string `json:"secret"`
	// Request is a certificate request in PEM. Only its key counts.
	Request string `json:"request"`
	// Name is the node's name; empty: the cluster chooses it.
	Name string `json:"name,omitempty"`
	// Hosts are the names and addresses of the node's machine.
	Hosts []string `json:"hosts,omitempty"`
}

// joinResponse is what a new node receives. The texts are files for its certificates directory.
type joinResponse struct {
	Name        string `json:"name"`
	Certificate string `json:"certificate"`
	CA          string `json:"ca"`
	GossipKeys  string `json:"gossip_keys"`
	Access      string `json:"access,omitempty"`
	// Join are gossip addresses.
	Join []string `json:"join"`
}

// caResponse is the response of GET JoinPath.
type caResponse struct {
	CA string `json:"ca"`
}

// Routes returns the handlers for [api.Config].
func (s *Server) Routes() map[string]http.Handler {
	return map[string]http.Handler{
		"GET " + JoinPath:    http.HandlerFunc(s.serveCA),
		"POST " + JoinPath:   http.HandlerFunc(s.serveJoin),
		"GET " + TokensPath:  http.HandlerFunc(s.serveList),
		"POST " + TokensPath: s.atKey(s.serveCreate),
		"POST " + RevokePath: s.atKey(s.serveRevoke),
	}
}

func (s *Server) tokens() *store { return &store{dir: filepath.Join(s.Dir, "join-tokens")} }

func failure(status int, code, format string, args ...any) error {
	return &api.RouteError{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

func (s *Server) serveCA(w http.ResponseWriter, _ *http.Request) {
	a, err := certs.Open(s.Dir)
	if err != nil {
		err = failure(http.StatusNotFound, "not_found", "this node admits no new nodes")
		api.Respond(w, nil, err)
		return
	}
	api.Respond(w, &caResponse{CA: string(a.Roots())}, nil)
}

func (s *Server) serveJoin(w http.ResponseWriter, r *http.Request) {
	var m joinRequest
	err := api.ReadJSON(w, r, &m)
	var response *joinResponse
	if err == nil {
		response, err = s.join(r, &m)
	}
	api.Respond(w, response, err)
}

// join admits a node. Its errors reveal nothing about the token to the caller.
func (s *Server) join(r *http.Request, m *joinRequest) (*joinResponse, error) {
	name := m.Name
	record := func(result string, cause error) {
		e := access.Entry{Identity: "join token " + m.ID, Address: r.RemoteAddr, Action: "admit node", Target: name, Result: result}
		if cause != nil {
			e.Cause = cause.Error()
		}
		s.Audit.Record(e)
	}
	authority, err := certs.Open(s.Dir)
	if err != nil {
		s.Logger.Warn("cannot admit a node: the CA's key is not usable", "address", r.RemoteAddr, "error", err)
		return nil, failure(http.StatusNotFound, "not_found", "this node admits no new nodes")
	}
	keyHash, err := keyHashOf(m.Request)
	if err != nil {
		return nil, failure(http.StatusBadRequest, "invalid", "%v", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	response := &joinResponse{}
	err = s.tokens().use(m.ID, m.Secret,
		use{KeyHash: keyHash, Time: time.Now().UTC(), Address: r.RemoteAddr}, func(by creator, earlier string) (string, error) {
			if predates(authority, m.ID, hashOf(m.Secret)) {
				return "", &rejection{errRotated}
			}
			if s.isRevoked(by) {
				return "", &rejection{errCreatorRevoked}
			}
			var err error
			response, err = s.admit(authority, r, m, earlier)
			if err == nil {
				name = response.Name
			}
			return name, err
		})
	if rejected, is := errors.AsType[*rejection](err); is {
		record(access.ResultRejected, rejected.error)
		return nil, failure(http.StatusForbidden, apitypes.CodeForbidden,
			"the join token was rejected: it is unknown, expired, revoked or used up. Create another one with 'ringmaster join-token'")
	}
	if err != nil {
		record(access.ResultFailed, err)
		return nil, err
	}
	s.Logger.Info("node admitted", "name", name, "token", m.ID, "address", r.RemoteAddr)
	record(access.ResultOK, nil)
	return response, nil
}

// admit issues the certificate of a node. earlier is the name that it got before.
func (s *Server) admit(authority *certs.Authority, r *http.Request, m *joinRequest, earlier string) (*joinResponse, error) {
	info := s.Node()
	name := cmp.Or(m.Name, earlier)
	if name == "" {
		name = s.freeName(info.Members)
	} else if err := nameFree(info.Members, name, earlier); err != nil {
		return nil, err
	}
	certificate, err := authority.Sign([]byte(m.Request), name, hostsOf(r.Context(), info.Members, name, m.Hosts, r.RemoteAddr), 0)
	if err != nil {
		return nil, failure(http.StatusBadRequest, "invalid", "%v", err)
	}
	if block, _ := pem.Decode(certificate); block != nil {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil && s.revoked(cert) {
			return nil, failure(http.StatusForbidden, apitypes.CodeForbidden,
				"the name %s or one of its hosts is revoked in the access file; choose another --name, "+
					"or remove the entry that 'ringmaster access list' shows", name)
		}
	}
	response := &joinResponse{
		Name: name, Certificate: string(certificate), CA: string(authority.Roots()),
		GossipKeys: string(gossip.FormatKeys(info.GossipKeys)), Join: info.Gossip,
	}
	if s.Policy != nil {
		text, _ := s.Policy.Shared()
		response.Access = string(text)
	} else if s.AccessFile != "" {
		text, err := os.ReadFile(s.AccessFile)
		if err != nil {
			return nil, err
		}
		response.Access = string(text)
	}
	return response, nil
}

func (s *Server) revoked(cert *x509.Certificate) bool {
	return s.Policy != nil && s.Policy.Revoked(cert)
}

// nameFree returns an error if a running member has the name: one node's certificate must not
// authenticate another. A node that lost its disk returns under its old name.
func nameFree(members []MemberInfo, name, earlier string) error {
	for _, m := range members {
		if (strings.EqualFold(m.Name, name) && m.Running && name != earlier) || m.NodeID == name {
			return failure(http.StatusConflict, "conflict", "%s is the name of a running member; choose another --name", name)
		}
	}
	return nil
}

// freeName returns the first of n1, n2, ... that no member and no admitted node has, and that
// is not revoked.
func (s *Server) freeName(members []MemberInfo) string {
	taken := map[string]bool{}
	for _, m := range members {
		taken[strings.ToLower(m.Name)] = true
	}
	admitted, _ := s.tokens().list(time.Now()) // without them, members still keep their names
	for _, t := range admitted {
		for _, u := range t.UsedBy {
			taken[strings.ToLower(u.Name)] = true
		}
	}
	for i := 1; ; i++ {
		if name := "n" + strconv.Itoa(i); !taken[name] &&
			!s.revoked(&x509.Certificate{DNSNames: []string{name}, SerialNumber: big.NewInt(-1)}) {
			return name
		}
	}
}

// hostsOf returns the hosts for a node's certificate: the address from which it connects, and
// those that it names. It gets no name of another member, and no host of a member on another
// machine.
func hostsOf(ctx context.Context, members []MemberInfo, name string, hosts []string, remote string) []string {
	from, _, _ := net.SplitHostPort(remote)
	allowed := []string{from}
	for _, host := range hosts {
		other := slices.ContainsFunc(members, func(m MemberInfo) bool {
			at, _, _ := net.SplitHostPort(m.Address)
			return m.Name != name && (strings.EqualFold(m.Name, host) || m.NodeID == host ||
				(m.Running && strings.EqualFold(at, host) && !onMachine(ctx, at, from)))
		})
		if !other && !strings.Contains(host, "*") {
			allowed = append(allowed, host)
		}
	}
	return allowed
}

// onMachine reports whether a host is the machine from which a node connects.
func onMachine(ctx context.Context, host, from string) bool {
	addresses := []string{from}
	if ip := net.ParseIP(from); ip != nil && ip.IsLoopback() {
		own, _ := net.InterfaceAddrs() // without them, only loopback matches
		for _, a := range own {
			if n, ok := a.(*net.IPNet); ok {
				addresses = append(addresses, n.IP.String())
			}
		}
	}
	found := []string{host}
	if net.ParseIP(host) == nil {
		found, _ = net.DefaultResolver.LookupHost(ctx, host) // an unknown host is on no machine
	}
	return slices.ContainsFunc(found, func(ip string) bool { return slices.Contains(addresses, ip) })
}

// keyHashOf identifies a new node by the public key in its certificate request.
func keyHashOf(request string) (string, error) {
	block, _ := pem.Decode([]byte(request))
	if block == nil {
		return "", errors.New("the certificate request is not PEM")
	}
	r, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return "", fmt.Errorf("the certificate request is invalid: %w", err)
	}
	return hashOf(string(r.RawSubjectPublicKeyInfo)), nil
}

func hasKey(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, certs.CAKeyFile))
	return dir != "" && !errors.Is(err, fs.ErrNotExist)
}
