package securitycmd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// This file reaches a running node with the files that a command has just changed, to learn whether the cluster obeys the change.

const (
	// connectTimeout limits the dial, and then the handshake. askTimeout leaves the node time to wait for members that hang.
	connectTimeout = 3 * time.Second
	askTimeout     = 20 * time.Second
)

// nodeFinder finds the nodes of an access file or of a directory of certificates.
type nodeFinder struct {
	accessFile, certsDir string
	addrs                []string
}

func addrFlag(c *cobra.Command, addrs *[]string) {
	c.Flags().Var(cli.AddressesFlag(addrs, nil), "addr", "nodes to ask whether the cluster obeys; default: those that use these files")
}

// A nodeClient sends requests to one node.
type nodeClient struct {
	nodehttp.Client
	address string
}

// clients returns the nodes to ask, in order. known means that a node has used the files or that the operator has named one, so
// that the cluster does not obey if none answers. Otherwise the files may be for nodes that don't exist yet.
func (f *nodeFinder) clients() (clients []nodeClient, known bool) {
	contacts, _ := nodehttp.Contacts(f.accessFile) // a damaged list names no node
	for _, address := range f.addrs {
		contacts = append(contacts, nodehttp.Contact{Address: address, CertsDir: f.ownCerts()})
	}
	known = len(contacts) > 0
	// Nodes of older releases leave no contact. Only TLS makes it safe to try an address that nobody has named.
	if dir := f.ownCerts(); !known && dir != "" {
		contacts = append(contacts, nodehttp.Contact{Address: cli.DefaultAddr, CertsDir: dir})
	}
	for _, contact := range contacts {
		if client, err := f.connect(contact); err == nil {
			clients = append(clients, nodeClient{client, contact.Address})
		}
	}
	return clients, known && len(clients) > 0
}

// ownCerts returns the directory of certificates that goes with the access file, or "".
func (f *nodeFinder) ownCerts() string {
	for _, dir := range []string{filepath.Dir(f.accessFile), f.certsDir} {
		if (&certdir.Dir{Path: dir}).HasCA() {
			return dir
		}
	}
	return ""
}

// connect uses credentials from the files, not a token in the environment, which may be the one that was just revoked.
func (f *nodeFinder) connect(contact nodehttp.Contact) (nodehttp.Client, error) {
	transport := &http.Transport{
		DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSHandshakeTimeout: connectTimeout, DisableKeepAlives: true,
	}
	if contact.CertsDir == "" {
		// A copy of the file lacks the token. A node that then refuses the request still shows that the cluster goes on without the edit.
		token, _ := files.ReadText(nodehttp.NodeTokenFile(f.accessFile))
		client := access.Client(transport, strings.TrimSpace(string(token)))
		return nodehttp.Client{Do: client.Do, BytesMax: nodeapi.BodyMax}, nil
	}
	config, err := adminTLS(contact.CertsDir)
	if err != nil { // the directory has another path here, as with a container's volume
		config, err = adminTLS(f.ownCerts())
	}
	if err != nil {
		return nodehttp.Client{}, err
	}
	transport.TLSClientConfig = certdir.AnyNode(config)
	return nodehttp.Client{Do: transport.RoundTrip, Secure: true, BytesMax: nodeapi.BodyMax}, nil
}

// adminTLS returns the strongest credential in a directory, because the command may have revoked the others.
func adminTLS(path string) (*tls.Config, error) {
	if path == "" {
		return nil, errors.New("no certificates")
	}
	if dir := (certdir.Dir{Path: path}); dir.HasKey() {
		if config, err := dir.AdminTLS(); err == nil {
			return config, nil
		}
	}
	if config, err := certs.Load(path, certs.NodeOwner); err == nil {
		return config, nil
	}
	return certs.Load(path, certs.ClientOwner)
}

// errOldNode is the error of a node that lacks a route.
var errOldNode = errors.New("its version cannot ask the other members")

// askNodes posts to the nodes in turn. It returns the first answer that is final, or else the last one, with its node.
func askNodes[V any](ctx context.Context, clients []nodeClient, path string, final func(*V) bool) (answer *V, from nodeClient, err error) {
	var problems []string
	old := false
	for _, c := range clients {
		view := new(V)
		asking, cancel := context.WithTimeout(ctx, askTimeout)
		err := c.JSON(asking, nodehttp.Request{Method: http.MethodPost, Address: c.address, Path: path}, nil, view)
		cancel()
		e, answered := errors.AsType[*nodehttp.Error](err)
		switch {
		case err == nil && final(view):
			return view, c, nil
		case err == nil:
			answer, from = view, c
		case answered && e.StatusCode == http.StatusNotFound:
			old = true
		case answered:
			problems = append(problems, fmt.Sprintf("%s: %v", c.address, err))
		default:
			problems = append(problems, fmt.Sprintf("%s: %v", c.address, innermost(err)))
		}
	}
	switch {
	case answer != nil:
		return answer, from, nil
	case old:
		return nil, from, errOldNode
	case len(problems) == 0:
		return nil, from, errors.New("no address is known; add --addr")
	}
	return nil, from, errors.New(strings.Join(slices.Compact(problems), "; "))
}

// innermost returns the cause of a failed connection, such as "connection refused".
func innermost(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}
