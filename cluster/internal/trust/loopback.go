package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// NodeToken returns the token by which nodes without certificates recognize each other. Such nodes
// run on one machine and share an access file; the first one stores the token next to it.
func NodeToken(accessFile string) (string, error) {
	name := nodehttp.NodeTokenFile(accessFile)
	defer files.Lock(name)()
	text, err := files.ReadText(name)
	token := strings.TrimSpace(string(text))
	if errors.Is(err, fs.ErrNotExist) || (err == nil && token == "") {
		token, _ = access.NewToken()
		err = files.Replace(name, []byte(token+"\n"), 0o600)
	}
	if err != nil {
		return "", fmt.Errorf("the token of nodes without certificates: %w", err)
	}
	return token, nil
}

// asNode adds the nodes' token to requests that don't carry the token of a client.
type asNode struct{ *access.Transport }

func newAsNode(plain http.RoundTripper, token string) asNode {
	return asNode{&access.Transport{RoundTripper: plain, Token: token}}
}

// RoundTrip implements http.RoundTripper.
func (n asNode) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Header.Get("Authorization") != "" {
		return n.RoundTripper.RoundTrip(r)
	}
	return n.Transport.RoundTrip(r)
}
