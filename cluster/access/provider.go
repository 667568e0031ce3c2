package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// oidcTimeout limits a fetch of an issuer's keys.
	oidcTimeout = 10 * time.Second
	// oidcRetry is the least time between two fetches that tokens cause, and the pause after a
	// failure.
	oidcRetry = 5 * time.Second
	// keysRefresh is the time between two fetches, so a withdrawn key is accepted that long.
	keysRefresh = time.Minute
	// keysKept is how long keys are used while their issuer does not answer.
	keysKept = time.Hour
	// keysBytesMax limits the response with the keys.
	keysBytesMax = 1 << 20
)

// ErrIssuerUnavailable is the error of Authenticate if the keys of a token's issuer cannot be
// fetched. The token may be valid.
var ErrIssuerUnavailable = errors.New("the OIDC issuer is unavailable")

// provider caches the signing keys of an OpenID Connect issuer. It fetches them when the first
// token arrives, so a node starts without the issuer.
type provider struct {
	policy *Policy
	issuer string

	mu sync.Mutex
	// keys is the same pointer until the issuer publishes others. fetched is the time of the last
	// success, tried the end of the last attempt, and failure its error.
	keys           *keySet
	fetched, tried time.Time
	failure        error
	// asked is when a token with an unknown key last caused a fetch.
	asked time.Time
	// fetching is closed at the end of the fetch in progress; nil: there is none.
	fetching chan struct{}
}

// keySet are the keys that an issuer publishes. It does not change.
type keySet struct {
	keys       []jose.JSONWebKey
	algorithms []string
	digest     [sha256.Size]byte
}

// errUnknownKey: the issuer may have added the key since the last fetch.
var errUnknownKey = errors.New("none of the issuer's keys has signed it")

// verify checks the signature, issuer and times of a token.
func (k *keySet) verify(ctx context.Context, issuer, keyID, token string) (*oidc.IDToken, error) {
	candidates := &signatureCheck{}
	for i := range k.keys {
		if key := &k.keys[i]; keyID == "" || key.KeyID == keyID {
			candidates.PublicKeys = append(candidates.PublicKeys, key.Key)
		}
	}
	verified, err := oidc.NewVerifier(issuer, candidates,
		&oidc.Config{SkipClientIDCheck: true, SupportedSigningAlgs: k.algorithms}).Verify(ctx, token)
	if candidates.failed {
		return nil, errUnknownKey
	}
	return verified, err
}

// signatureCheck records a wrong signature, which the errors of the verifier do not wrap.
type signatureCheck struct {
	oidc.StaticKeySet
	failed bool
}

// VerifySignature implements oidc.KeySet.
func (c *signatureCheck) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	payload, err := c.StaticKeySet.VerifySignature(ctx, token)
	c.failed = err != nil
	return payload, err
}

// current returns the keys. It waits for the issuer only if no keys are cached, or if again is set to ask for newer keys.
func (p *provider) current(ctx context.Context, again bool) (*keySet, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.keys != nil && !again {
		return p.keys, nil
	}
	switch now := p.policy.now(); {
	case p.failure != nil && now.Sub(p.tried) < oidcRetry:
	case p.keys == nil:
		p.start()
	case now.Sub(p.asked) >= oidcRetry:
		p.asked = now
		p.start()
	}
	// After a failure, callers do not queue up behind an issuer that hangs.
	if done := p.fetching; done != nil {
		if p.failure != nil {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, time.Second)
			defer cancel()
		}
		p.mu.Unlock()
		select {
		case <-done:
		case <-ctx.Done():
		}
		p.mu.Lock()
	}
	if err := cmp.Or(p.failure, ctx.Err()); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrIssuerUnavailable, p.issuer, err)
	}
	return p.keys, nil
}

// refresh starts a fetch if the keys are in use and old.
func (p *provider) refresh() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if age := p.policy.now().Sub(p.tried); !p.tried.IsZero() && (age >= keysRefresh || (p.failure != nil && age >= oidcRetry)) {
		p.start()
	}
}

// start fetches the keys in the background, unless that is in progress. The caller holds mu.
func (p *provider) start() {
	if p.fetching != nil {
		return
	}
	p.fetching = make(chan struct{})
	go func() {
		keys, err := p.fetch()
		p.mu.Lock()
		defer p.mu.Unlock()
		before := p.keys
		p.tried = p.policy.now()
		p.failure = err
		switch {
		case err == nil:
			p.fetched = p.tried
			if before == nil || before.digest != keys.digest {
				p.keys = keys
			}
		case p.tried.Sub(p.fetched) >= keysKept:
			p.keys = nil
		}
		if before != nil && before != p.keys {
			p.policy.notifyFollowers()
		}
		close(p.fetching)
		p.fetching = nil
	}()
}

// problem is the error of the last fetch, or nil.
func (p *provider) problem() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure == nil {
		return nil
	}
	return fmt.Errorf("cannot fetch the keys of the OIDC issuer %s: %w", p.issuer, p.failure)
}

// fetch finds the issuer's keys by discovery.
func (p *provider) fetch() (*keySet, error) {
	ctx, cancel := context.WithTimeout(p.policy.life, oidcTimeout)
	defer cancel()
	roots, err := issuerRoots(p.policy.cfg.OIDCCAFile)
	if err != nil {
		return nil, err
	}
	client := &http.Client{Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: sched.Dial, DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
	}}
	found, err := oidc.NewProvider(oidc.ClientContext(ctx, client), p.issuer)
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
		return nil, fmt.Errorf("%w; name the issuer's CA with --oidc-ca-file", err)
	} else if err != nil {
		return nil, err
	}
	var metadata struct {
		Keys       string   `json:"jwks_uri"`
		Algorithms []string `json:"id_token_signing_alg_values_supported"`
	}
	if err := found.Claims(&metadata); err != nil {
		return nil, err
	}
	text, err := fetchKeys(ctx, client, metadata.Keys)
	if err != nil {
		return nil, err
	}
	var published struct{ Keys []json.RawMessage }
	if err := json.Unmarshal(text, &published); err != nil || published.Keys == nil {
		return nil, fmt.Errorf("%.200s is not a JSON Web Key Set", metadata.Keys)
	}
	set := &keySet{digest: sha256.Sum256(fmt.Append(text, metadata.Algorithms))}
	set.algorithms = slices.DeleteFunc(metadata.Algorithms, func(name string) bool { return name == "none" })
	for _, raw := range published.Keys {
		// RFC 7517 says to ignore keys of unknown types.
		if key := (jose.JSONWebKey{}); json.Unmarshal(raw, &key) == nil && key.IsPublic() && key.Use != "enc" {
			set.keys = append(set.keys, key)
		}
	}
	return set, nil
}

func fetchKeys(ctx context.Context, client *http.Client, address string) ([]byte, error) {
	if u, err := url.Parse(address); err != nil || (u.Scheme != "https" && !isLoopback(u.Hostname())) {
		return nil, fmt.Errorf("its jwks_uri %.200q is not an https URL", address)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Cache-Control", "no-cache")
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%.200s answered with status %d", address, response.StatusCode)
	}
	return io.ReadAll(io.LimitReader(response.Body, keysBytesMax))
}

// issuerRoots returns the system's CAs plus the CAs in a file; nil without a file.
func issuerRoots(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	text, err := files.ReadText(file)
	if err != nil {
		return nil, fmt.Errorf("--oidc-ca-file: %w", err)
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("--oidc-ca-file: %s has no PEM certificate", file)
	}
	return roots, nil
}
