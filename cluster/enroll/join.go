package enroll

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// joinedFile is written last: with it, the directory is complete.
	joinedFile = "joined.json"
	// pendingFile stores the certificate request and its key until the node is admitted. With the same key,
	// the node can repeat the request.
	pendingFile = "join-request.pem"

	joinTimeout = 30 * time.Second
	responseMax = 4 << 20
)

// Options describe a new node.
type Options struct {
	// Dir is the directory for its certificates and keys.
	Dir string
	// Name is the node's name. Empty: the cluster chooses it.
	Name string
	// Hosts are the names and addresses of this machine, for the certificate.
	Hosts []string
}

// Joined is what an admitted node needs besides the files in its directory.
type Joined struct {
	Name string `json:"name"`
	// Join are gossip addresses of the cluster.
	Join []string `json:"join"`
	// Listen is the address for clients that the node chose; empty: the default.
	Listen string `json:"listen,omitempty"`
	// TokenID and CAHash are copied from the join token.
	TokenID string `json:"token_id"`
	CAHash  string `json:"ca_hash"`
}

// ReadJoined returns the result of an earlier join. The error is fs.ErrNotExist if there was
// none. The token no longer matters, unless it is from another cluster.
func ReadJoined(o Options, t *Token) (*Joined, error) {
	text, err := os.ReadFile(filepath.Join(o.Dir, joinedFile))
	if err != nil {
		return nil, err
	}
	j := &Joined{}
	if err := json.Unmarshal(text, j); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(o.Dir, joinedFile), err)
	}
	if o.Name != "" && o.Name != j.Name {
		return nil, fmt.Errorf("this node joined as %s, and its certificate is for that name: "+
			"remove --name, or use another --data-dir for a new node", j.Name)
	}
	if t.ID == j.TokenID || t.CAHash == j.CAHash {
		return j, nil
	}
	roots, err := os.ReadFile(filepath.Join(o.Dir, certs.CAFile))
	if err != nil {
		return nil, err
	}
	if rootWith(roots, t.CAHash) == nil {
		return nil, errors.New("this node belongs to another cluster than the join token; " +
			"keep its directory, and use another --data-dir to join that cluster")
	}
	return j, nil
}

// Write stores the result of a join.
func (j *Joined) Write(dir string) error {
	text, err := json.MarshalIndent(j, "", "  ")
	if err != nil {
		return err
	}
	return files.Replace(filepath.Join(dir, joinedFile), append(text, '\n'), 0o600)
}

// Join gets a certificate for a new node and stores what it receives. After an interruption,
// it can be repeated with the same options. The caller completes it with [Joined.Write].
func Join(ctx context.Context, t *Token, o Options) (*Joined, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	request, key, err := pendingRequest(o.Dir)
	if err != nil {
		return nil, err
	}
	ca, err := fetchCA(ctx, t)
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(ca)
	body, err := json.Marshal(&joinRequest{ID: t.ID, Secret: t.Secret, Request: string(request), Name: o.Name, Hosts: o.Hosts})
	if err != nil {
		return nil, err
	}
	var got joinResponse
	if err := exchange(ctx, t, http.MethodPost, body, &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: trusted}, &got); err != nil {
		return nil, err
	}
	if err := got.store(o.Dir, key); err != nil {
		return nil, err
	}
	return &Joined{Name: got.Name, Join: got.Join, TokenID: t.ID, CAHash: t.CAHash}, nil
}

func (r *joinResponse) store(dir string, key []byte) error {
	for name, text := range map[string]string{certs.CAFile: r.CA, "gossip.key": r.GossipKeys, "access.yaml": r.Access} {
		if _, err := os.Stat(filepath.Join(dir, name)); text == "" || (name == "access.yaml" && err == nil) {
			continue // a node that renews its certificate may have edits that the others lack
		}
		if err := files.Replace(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	return (&certs.Pair{Certificate: []byte(r.Certificate), Key: key}).Write(dir, certs.NodeOwner)
}

// Finish deletes what only an unfinished join needs.
func Finish(dir string) error {
	if err := files.Remove(filepath.Join(dir, pendingFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// pendingRequest returns the certificate request and the key of an interrupted join, or new
// ones, which it stores first.
func pendingRequest(dir string) (request, key []byte, err error) {
	file := filepath.Join(dir, pendingFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		request, key, err = certs.Request("new node")
		if err != nil {
			return nil, nil, err
		}
		return request, key, files.Replace(file, append(bytes.Clone(request), key...), 0o600)
	}
	if err != nil {
		return nil, nil, err
	}
	first, rest := pem.Decode(text)
	if first == nil || !bytes.Contains(rest, []byte("PRIVATE KEY")) {
		return nil, nil, fmt.Errorf("%s is damaged; delete it", file)
	}
	return pem.EncodeToMemory(first), rest, nil
}

// fetchCA returns the CA's certificate with the token's hash. The connection is not trusted:
// only the hash counts, and nothing secret is sent.
func fetchCA(ctx context.Context, t *Token) (*x509.Certificate, error) {
	var got caResponse
	if err := exchange(ctx, t, http.MethodGet, nil, &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true}, &got); err != nil {
		return nil, err
	}
	if ca := rootWith([]byte(got.CA), t.CAHash); ca != nil {
		return ca, nil
	}
	return nil, fmt.Errorf("the node at %s belongs to another cluster than the join token, or its CA was replaced since, "+
		"so the token was not sent; create another one there with 'ringmaster join-token'", t.Address)
}

// rootWith returns the certificate with a hash from PEM text, or nil.
func rootWith(text []byte, hash string) *x509.Certificate {
	for {
		var block *pem.Block
		block, text = pem.Decode(text)
		if block == nil {
			return nil
		}
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && certs.Hash(c) == hash {
			return c
		}
	}
}

// exchange sends one request to the token's node.
func exchange(ctx context.Context, t *Token, method string, body []byte, trust *tls.Config, into any) error {
	once := &http.Client{Transport: &http.Transport{DialContext: sched.Dial, TLSClientConfig: trust, DisableKeepAlives: true}}
	_, text, err := nodehttp.Client{Do: once.Do, Secure: true, BytesMax: responseMax}.Read(ctx, nodehttp.Request{
		Method: method, Address: t.Address, Path: JoinPath, Header: map[string]string{"Content-Type": "application/json"}, Body: body,
	})
	if err == nil {
		return json.Unmarshal(text, into)
	}
	e, answered := errors.AsType[*nodehttp.Error](err)
	switch {
	case !answered:
		return explain(t, err)
	case !json.Valid(e.Body):
		return fmt.Errorf("%s answered with status %d; is it a node of the cluster?", t.Address, e.StatusCode)
	}
	return &api.RouteError{Status: e.StatusCode, Code: e.Problem.Code, Message: t.Address + ": " + e.Error()}
}

// explain adds the likely cause to the error of a connection.
func explain(t *Token, err error) error {
	next := "check that the node runs and that this machine can reach it"
	switch text := err.Error(); {
	case strings.Contains(text, "certificate required"), strings.Contains(text, "bad certificate"):
		next = "the node accepts only clients with a certificate; create the new node's certificate with 'ringmaster certs node'"
	case strings.Contains(text, "not "+"valid for"), strings.Contains(text, "doesn't contain any IP SANs"):
		next = "the node's certificate lacks this address; " +
			"replace it with 'ringmaster certs renew', or set --advertise to a name that it has"
	case strings.Contains(text, "HTTP response to HTTPS"):
		next = "the node uses no certificates"
	}
	return fmt.Errorf("cannot join through %s: %w; %s", t.Address, err, next)
}
