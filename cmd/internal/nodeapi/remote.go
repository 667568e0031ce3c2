package nodeapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// Remote says how a command connects to a cluster.
type Remote struct {
	Addrs []string
	// HTTPS is set if an address begins with https://.
	HTTPS    bool
	CertsDir string
	// SecretFile has a cluster secret.
	SecretFile string
	// TokenFile is the file with the bearer token.
	TokenFile string
	Timeout   time.Duration
}

// TokenVariable is the environment variable for a token. A token must not be on a command line, which other users can read.
const TokenVariable = "RINGMASTER_TOKEN"

// TokenAdvice says how a command gets a token.
const TokenAdvice = "pass one with --token-file FILE, or in the variable " + TokenVariable

// Token returns the bearer token; "" if there is none.
func (r *Remote) Token() (string, error) {
	text := os.Getenv(TokenVariable)
	from := TokenVariable
	if r.TokenFile != "" {
		file, err := certdir.ReadCredential(r.TokenFile)
		if err != nil {
			return "", exit.Errorf(exit.Usage, "--token-file: %w", err)
		}
		text, from = string(file), "--token-file "+r.TokenFile
		if strings.TrimSpace(text) == "" {
			return "", exit.Errorf(exit.Usage, "%s is empty", from)
		}
	}
	token := strings.TrimSpace(text)
	if strings.ContainsFunc(token, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return "", exit.Errorf(exit.Usage, "%s must contain only the token, one word without spaces", from)
	}
	return token, nil
}

// secret returns the cluster secret that the command uses, or nil.
func (r *Remote) secret() (*certdir.Secret, error) {
	return (&certdir.Dir{Path: r.CertsDir}).SecretInstead(r.SecretFile)
}

// TLSConfig returns nil without certificates.
func (r *Remote) TLSConfig() (*tls.Config, error) {
	secret, err := r.secret()
	switch {
	case err != nil:
		return nil, err
	case secret == nil && r.CertsDir == "" && r.HTTPS:
		return nil, exit.Errorf(exit.Usage, "--addr has https://, which needs certificates; add --certs-dir or remove https://")
	case secret == nil && r.CertsDir == "":
		return nil, nil
	}
	token, err := r.Token()
	if err != nil {
		return nil, err
	}
	if secret != nil {
		return secret.TLS(token == "")
	}
	return readCertificates(r.CertsDir, token != "")
}

// readCertificates reads a client's certificates. With a token, a directory with only ca.crt is enough. Without one, the
// directory of a node with a cluster secret is: its CA's key makes an administrator.
func readCertificates(path string, hasToken bool) (*tls.Config, error) {
	c, err := certs.Load(path, certs.ClientOwner)
	dir := certdir.Dir{Path: path}
	switch {
	case err == nil:
		return c, dropExpired(c, path, hasToken, time.Now())
	case !errors.Is(err, fs.ErrNotExist):
	case hasToken:
		if authorities, caErr := certs.Load(path, certs.NoOwner); caErr == nil {
			return authorities, nil
		}
	case dir.HasKey():
		return dir.AdminTLS()
	case dir.HasCA():
		return nil, fmt.Errorf("%w\nwith a token, ca.crt is enough; %s", certdir.LoadError(err, certs.ClientOwner), TokenAdvice)
	}
	return c, certdir.LoadError(err, certs.ClientOwner)
}

// dropExpired removes an expired certificate, and fails if no token takes its place. In TLS 1.3, a node refuses a certificate
// after the client has sent its request, and the broken connection would often hide the reason.
func dropExpired(c *tls.Config, dir string, hasToken bool, now time.Time) error {
	end := c.Certificates[0].Leaf.NotAfter
	if !now.After(end) {
		return nil
	}
	c.Certificates = nil
	if hasToken {
		return nil
	}
	return exit.Errorf(exit.Unreachable, "%s expired at %s; get a new one from 'ringmaster certs renew', or check this machine's clock",
		filepath.Join(dir, certs.ClientOwner+".crt"), end.Local().Format(time.DateTime))
}

// DashboardURL returns the address of the dashboard at the first node that answers.
func (r *Remote) DashboardURL(ctx context.Context) (string, error) {
	c, err := r.NewClient()
	if err != nil {
		return "", err
	}
	defer c.Close()
	var failed error
	for _, addr := range r.Addrs {
		ctx, cancel := context.WithTimeout(ctx, r.Timeout)
		header, _, err := c.Request(ctx, http.MethodGet, addr, "/", "", map[string]string{"Accept": "text/html"})
		cancel()
		switch {
		case err != nil:
			failed = err
		case !strings.HasPrefix(header.Get("Content-Type"), "text/html"):
			failed = exit.Errorf(exit.Failed, "the node at %s has no dashboard", addr)
		default:
			return c.Scheme() + "://" + FriendlyAddr(addr) + "/", nil
		}
	}
	if none, ok := errors.AsType[*exit.Error](failed); ok {
		return "", none
	}
	if IsFinal(failed) {
		return "", failed
	}
	return "", r.unreached(failed)
}

// FriendlyAddr writes localhost for the loopback address.
func FriendlyAddr(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host != "127.0.0.1" {
		return addr
	}
	return "localhost:" + port
}

// dialWait limits the first connection to the cluster.
const dialWait = 10 * time.Second

// Dial connects the Go client. Timeout limits each of its calls.
func (r *Remote) Dial(ctx context.Context) (*client.Client, error) {
	config, err := r.TLSConfig()
	if err != nil {
		return nil, err
	}
	token, err := r.Token()
	if err != nil {
		return nil, err
	}
	opts := []client.Option{client.WithTimeout(r.Timeout)}
	if token != "" {
		opts = append(opts, client.WithToken(token))
	}
	if config != nil {
		opts = append(opts, client.WithTLS(config))
	}
	ctx, cancel := context.WithTimeout(ctx, dialWait)
	defer cancel()
	c, err := client.Dial(ctx, r.Addrs, opts...)
	if advice := r.secretAdvice(err); advice != "" {
		return nil, exit.Errorf(exit.Unreachable, "%w\n%s", err, advice)
	}
	return c, err
}
