package nodeapi

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// ProblemError is an error response of a node.
type ProblemError struct {
	apitypes.Problem
	// Status is the HTTP status.
	Status int
	// dropped means that a proxy has answered instead.
	dropped bool
}

// Is matches [nodehttp.ErrDropped].
func (e *ProblemError) Is(target error) bool { return e.dropped && target == nodehttp.ErrDropped }

func (e *ProblemError) Error() string {
	if e.Rejection != nil {
		return fmt.Sprintf("rejected (%s): %s", e.Rejection.Code, e.Rejection.Message)
	}
	return e.Message
}

// CommandExitCode returns the exit code of a command that ends with this error.
func (e *ProblemError) CommandExitCode() int {
	if e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden {
		return exit.Forbidden
	}
	return exit.OfReply(e.Code)
}

// problemOf converts an unsuccessful response to an error.
func problemOf(response *nodehttp.Error) *ProblemError {
	e := &ProblemError{Problem: response.Problem, Status: response.StatusCode, dropped: response.Is(nodehttp.ErrDropped)}
	if e.Code == "" {
		e.Code = apitypes.CodeInternal
		e.Message = fmt.Sprintf("%s answered %s and is not a ringmaster node", response.Address, response.Status)
		// These are the words of net/http and nginx.
		if bytes.Contains(response.Body, []byte("to an HTTPS server")) || bytes.Contains(response.Body, []byte("sent to HTTPS port")) {
			e.Message = response.Address + " requires TLS; add --certs-dir DIR with ca.crt, client.crt and client.key, " +
				"or --cluster-secret-file FILE"
		}
	}
	return e
}

// IsFinal reports whether a node returned an error that other nodes would return too.
func IsFinal(err error) bool {
	var p *ProblemError
	return errors.As(err, &p) && p.Status < http.StatusInternalServerError && p.Status != http.StatusTooManyRequests
}

// silentError is the error of a node that did not answer in time.
type silentError struct {
	addr  string
	after time.Duration
}

func (e *silentError) Error() string {
	return fmt.Sprintf("%s did not answer within %v", e.addr, e.after)
}

// addrsText lists the addresses for a message.
func (r *Remote) addrsText() string {
	var all []string
	for _, addr := range r.Addrs {
		all = append(all, nodehttp.HostPort(addr))
	}
	return strings.Join(all, ", ")
}

// unreached returns the error if no node responded.
func (r *Remote) unreached(err error) error {
	if silent, ok := errors.AsType[*silentError](err); ok {
		return exit.Errorf(exit.Unreachable, "no answer from any node at %s: %w\nallow more time with --timeout, "+
			"or see what is wrong with 'ringmaster status'", r.addrsText(), silent)
	}
	next := "start a cluster with 'ringmaster dev', or choose a node with --addr host:port"
	if connected(err) {
		next = "the port does not speak HTTP; use the node's --listen address, not its gossip or peer port.\n" +
			"If it is a load balancer or a forwarded port, check that a node runs behind it"
	}
	if advice := r.certificateAdvice(err); advice != "" {
		next = advice
	}
	return exit.Errorf(exit.Unreachable, "cannot reach any node at %s: %w\n%s", r.addrsText(), NetCause(err), next)
}

const proxyAdvice = "Through a proxy that ends TLS, use a token, and a --certs-dir with the ca.crt of the proxy's certificate"

// secretAdvice explains a failed connection with a cluster secret, or one that met a public certificate.
// It is empty for other errors.
func (r *Remote) secretAdvice(err error) string {
	if err == nil {
		return ""
	}
	if failed, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && isPublic(failed) {
		return "this name leads to a certificate for browsers; add the name to the nodes' own certificates " +
			"(--cert-hosts with a cluster secret), or use a node's address. " + proxyAdvice
	}
	secret, _ := r.secret() // an invalid one has failed before the connection
	if secret == nil {
		return ""
	}
	_, otherHost := errors.AsType[x509.HostnameError](err)
	_, unverified := errors.AsType[*tls.CertificateVerificationError](err)
	invalid, _ := errors.AsType[x509.CertificateInvalidError](err)
	switch rejection := secret.Rejection(err); {
	case errors.Is(rejection, certdir.ErrOutdated):
		return fmt.Sprintf("%s: %v; print a current one on a node with '%s'", secret.Source, rejection, certdir.PrintSecret)
	case rejection != nil:
		return fmt.Sprintf("%s: %v; correct the secret or --addr. %s", secret.Source, rejection, proxyAdvice)
	case otherHost:
		return "the node's certificate is not valid for this address; use one that it has, or add this one to the node's --cert-hosts"
	case errors.Is(err, http.ErrSchemeMismatch):
		return "the node uses no TLS, so run the command without the cluster secret in " + secret.Source
	case invalid.Cert != nil && invalid.Reason == x509.Expired:
		return "the certificate of the node or its CA is not valid at this time; compare the clocks of this machine and the node"
	case unverified:
		return "the node's certificate was not issued by the CA in " + secret.Source + "; correct the secret or --addr"
	case isRejection(err):
		return "the node rejected the certificate that this command has just created from " + secret.Source +
			"; compare the clocks of this machine and the node, and see the node's log"
	}
	return ""
}

// certificateAdvice explains a failed TLS handshake. It is empty for other errors.
func (r *Remote) certificateAdvice(err error) string {
	if err != nil && strings.Contains(err.Error(), "tls: protocol version not supported") {
		return "commands need TLS 1.3; enable it in the proxy at this address"
	}
	if advice := r.secretAdvice(err); advice != "" {
		return advice
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return "the node's certificate is not valid at this time; check the clocks, or renew it with 'ringmaster certs renew'"
	}
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return "the node's certificate is not valid for this address; " +
			"use an address that it has, or create one with 'ringmaster certs node NAME ADDRESS'"
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "the node's certificate was not issued by a CA in " +
			filepath.Join(r.CertsDir, certs.CAFile) + "; use the --certs-dir of this cluster"
	}
	if isRejection(err) {
		return "the node rejected the client certificate in --certs-dir; the node's log has the reason"
	}
	return ""
}

// isPublic reports whether a certificate has the dialed name, but can be no node's own.
func isPublic(failed *tls.CertificateVerificationError) bool {
	_, unknown := errors.AsType[x509.UnknownAuthorityError](failed.Err)
	return unknown && apitypes.ServerOnly(failed.UnverifiedCertificates[0])
}

// isRejection reports whether the node has ended the TLS handshake.
func isRejection(err error) bool {
	_, ok := errors.AsType[tls.AlertError](err)
	return ok || strings.Contains(err.Error(), "remote error: tls:")
}

// connected reports whether a connection was made, but broke or did not speak HTTP.
func connected(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op != "dial"
	}
	return errors.Is(err, io.EOF) || strings.Contains(err.Error(), "malformed HTTP")
}

// NetCause removes the HTTP client's own text from an error.
func NetCause(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op
	}
	return err
}
