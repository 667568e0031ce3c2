package s3

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"github.com/minio/minio-go/v7"
)

// Cause classifies an [Error].
type Cause int

const (
	// Rejected means that the store refused the request for none of the other causes.
	Rejected Cause = iota
	// Misconfigured means that the endpoint, the region or the bucket is wrong.
	Misconfigured
	// Unreachable means that the store did not answer, or is out of service.
	Unreachable
	// Denied means that credentials are missing, wrong or insufficient.
	Denied
	// Gone means that an object or an upload was deleted or replaced.
	Gone
	// Cold means that an object is in an archive storage class, such as Glacier.
	Cold
)

// Error is a failure of the store or of its settings.
type Error struct {
	Cause Cause
	text  string
	// transient means that another attempt may succeed.
	transient bool
}

func (e *Error) Error() string { return e.text }

// HasCause reports whether err is an [Error] with a cause.
func HasCause(err error, cause Cause) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Cause == cause
}

// explain converts an error of the client. what names the request.
func (b *Bucket) explain(what string, err error) *Error {
	s := b.settings
	e := &Error{}
	response, responded := errors.AsType[minio.ErrorResponse](err)
	_, noCredentials := errors.AsType[credentialsError](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err // without the request's address
		if strings.HasPrefix(err.Error(), "Connection closed by foreign host") {
			err = errors.New("it closed the connection")
		}
	}
	switch {
	case noCredentials:
		e.Cause = Denied
		e.transient = b.answered.Load()
		e.text = fmt.Sprintf("no credentials from %s: %v", s.source, err)
		if s.source == fromInstance {
			e.text += "; " + setCredentials
		}
	case responded && response.StatusCode == http.StatusNotFound && response.Code != minio.NoSuchBucket && !b.answered.Load() &&
		strings.HasPrefix(what, "list "):
		e.Cause = Misconfigured
		e.text = fmt.Sprintf("%s is not the address of an S3-compatible store; check AWS_ENDPOINT_URL", s.endpoint)
	case responded:
		e.Cause, e.text = b.explainResponse(response)
		e.transient = e.Cause == Unreachable
		if response.Code == minio.AccessDenied && strings.HasPrefix(what, "write ") && s.encryption == nil {
			e.text += "; allow s3:PutObject or, if the bucket's policy requires encryption, set AWS_SERVER_SIDE_ENCRYPTION"
		}
	case untrusted:
		e.Cause = Misconfigured
		e.text = fmt.Sprintf("the certificate of the store at %s is not trusted: %v; check the endpoint, or set AWS_CA_BUNDLE",
			s.endpoint, err)
	case errors.Is(err, http.ErrSchemeMismatch):
		e.Cause = Misconfigured
		e.text = fmt.Sprintf("the store at %s does not use TLS; write http:// in AWS_ENDPOINT_URL", s.endpoint)
	default:
		e.Cause, e.transient = Unreachable, true
		e.text = fmt.Sprintf("the store at %s is unreachable: %v", s.endpoint, err)
	}
	// The text has parts of the response.
	e.text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, "cannot "+what+": "+e.text)
	return e
}

func (b *Bucket) explainResponse(r minio.ErrorResponse) (Cause, string) {
	s := b.settings
	store := "the store at " + s.endpoint.String()
	answer := fmt.Sprintf("%.60s: %.200s", r.Code, r.Message)
	switch r.Code {
	case minio.NoSuchBucket:
		return Misconfigured, fmt.Sprintf("%s has no bucket %q; create it, or check the name and AWS_ENDPOINT_URL", store, b.name)
	case minio.InvalidAccessKeyID:
		return Denied, fmt.Sprintf("%s does not know the access key from %s; check the key and AWS_ENDPOINT_URL", store, s.source)
	case minio.SignatureDoesNotMatch:
		return Denied, fmt.Sprintf("%s rejects the secret key from %s", store, s.source)
	case "ExpiredToken", "InvalidToken":
		return Denied, fmt.Sprintf("the session token from %s is expired or invalid; renew it", s.source)
	case "RequestTimeTooSkewed":
		return Denied, fmt.Sprintf("this machine's clock differs too much from that of %s; correct the clock", store)
	case minio.AuthorizationHeaderMalformed, minio.InvalidRegion, "PermanentRedirect":
		if r.Region != "" {
			return Misconfigured, fmt.Sprintf("the bucket is in another region; set AWS_REGION=%.40s", r.Region)
		}
		return Misconfigured, fmt.Sprintf("%s answers %s; check AWS_REGION", store, answer)
	case minio.NoSuchKey, minio.NoSuchUpload, minio.PreconditionFailed:
		return Gone, "it was deleted or replaced meanwhile"
	case "InvalidObjectState":
		return Cold, "it is in an archive storage class; restore it in the store first"
	case "InvalidPart":
		return Rejected, fmt.Sprintf("%s answers %s; if it needs parts of one size, set %s", store, answer, partVariable)
	case "PathStyleRequestNotAllowed", "SecondLevelDomainForbidden", "PathStyleDomainForbidden", "InvalidPathAccess":
		return Misconfigured, fmt.Sprintf("%s answers %s; set AWS_S3_ADDRESSING_STYLE=virtual", store, answer)
	case "RequestTimeout", "SlowDown", "InternalError":
		return Unreachable, fmt.Sprintf("%s is unavailable: %s", store, answer)
	}
	switch code := r.StatusCode; {
	case code == http.StatusForbidden, code == http.StatusUnauthorized:
		return Denied, fmt.Sprintf("%s denies it to the credentials from %s: %s", store, s.source, answer)
	case code == http.StatusNotImplemented, code == http.StatusInsufficientStorage:
	case code >= http.StatusInternalServerError, code == http.StatusTooManyRequests, code == http.StatusRequestTimeout:
		return Unreachable, fmt.Sprintf("%s is unavailable: %s", store, answer)
	}
	return Rejected, fmt.Sprintf("%s answers %s", store, answer)
}
