// Package renewal is part of the engine: it replaces the certificates of running nodes over the
// network: a node that has the CA's key issues them, and the others ask it. So nodes that joined
// with a token need no files from an operator when certificates or the CA change.
package renewal

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/internal/clientcert"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/lineage"
)

// Path is the route of the API. GET returns the CAs in use, and POST renews the certificate with
// which the node connects.
const Path = "/v1/certificates"

// Server issues certificates to members.
type Server struct {
	// Dir may have the CA's key. Without it, requests get status 404.
	Dir string
	// Names returns the names and IDs of the members. Other clients get no certificate.
	Names func() []string
}

// authorityView is the response of GET Path.
type authorityView struct {
	// CA is the content of ca.crt, and Issuer the subject of the CA that issues certificates.
	CA     string `json:"ca"`
	Issuer string `json:"issuer"`
}

// renewRequest is the body of POST Path.
type renewRequest struct {
	// Request is a certificate request in PEM. Only its key counts.
	Request string `json:"request"`
}

// renewResponse is the response of POST Path.
type renewResponse struct {
	Certificate string `json:"certificate"`
	CA          string `json:"ca"`
	// CAKey is the content of ca.key. Only a node that has had a key of the cluster's CA gets it.
	CAKey string `json:"ca_key,omitempty"`
}

// Routes returns the handlers for api.Config.
func (s *Server) Routes() map[string]http.Handler {
	return map[string]http.Handler{
		"GET " + Path: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			authority, err := s.authority()
			if err != nil {
				api.Respond(w, nil, err)
				return
			}
			api.Respond(w, &authorityView{string(authority.Roots()), authority.Certificate().Subject.String()}, nil)
		}),
		"POST " + Path: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			response, err := s.renew(w, r)
			api.Respond(w, response, err)
		}),
	}
}

func (s *Server) authority() (*certs.Authority, error) {
	authority, err := certs.Open(s.Dir)
	if err != nil {
		return nil, &api.RouteError{Status: http.StatusNotFound, Code: "not_found", Message: "this node does not issue certificates"}
	}
	return authority, nil
}

func (s *Server) renew(w http.ResponseWriter, r *http.Request) (*renewResponse, error) {
	authority, err := s.authority()
	if err != nil {
		return nil, err
	}
	old := s.member(r.TLS)
	// Certificates are public, so a node could vouch for another member's, and get one with that member's name.
	if old == nil || clientcert.IsVouched(r.Context()) {
		return nil, &api.RouteError{
			Status: http.StatusForbidden, Code: apitypes.CodeForbidden, Message: "only members of the cluster can renew their certificate",
		}
	}
	var m renewRequest
	if err := api.ReadJSON(w, r, &m); err != nil {
		return nil, err
	}
	certificate, err := authority.SignRenewal([]byte(m.Request), old, 0)
	if err != nil {
		return nil, &api.RouteError{Status: http.StatusBadRequest, Code: "invalid", Message: err.Error()}
	}
	response := &renewResponse{Certificate: string(certificate), CA: string(authority.Roots())}
	if !lineage.IsSelfIssued(old) {
		return response, nil
	}
	key, err := files.ReadText(filepath.Join(s.Dir, certs.CAKeyFile))
	response.CAKey = string(key)
	return response, err
}

// member returns the certificate of the client if it is a member's.
func (s *Server) member(connection *tls.ConnectionState) *x509.Certificate {
	if connection == nil || len(connection.VerifiedChains) == 0 {
		return nil
	}
	cert := connection.PeerCertificates[0]
	if !slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth) || time.Now().After(cert.NotAfter) ||
		!slices.ContainsFunc(s.Names(), func(name string) bool { return cert.VerifyHostname(name) == nil }) {
		return nil
	}
	return cert
}
