package noderun

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// joinedDir is the directory in --data-dir for what a node gets from a join token or a cluster secret.
const joinedDir = "certs"

// join admits the node with --join-token, or uses the result of an earlier start.
func (s *Settings) join(ctx context.Context, t *term.Terminal) error {
	if s.JoinToken == "" {
		return nil
	}
	if s.Dir == "" {
		return exit.Errorf(exit.Usage, "--join-token needs --data-dir, where the node keeps its certificate")
	}
	token, err := enroll.ParseToken(s.JoinToken)
	if err != nil {
		return exit.Errorf(exit.Usage, "--join-token: %w", err)
	}
	o := enroll.Options{Dir: filepath.Join(s.Dir, joinedDir), Name: s.Name, Hosts: certdir.MachineHosts()}
	if s.Advertise != "" {
		o.Hosts = append(o.Hosts, s.Advertise)
	}
	joined, err := enroll.ReadJoined(o, token)
	if errors.Is(err, fs.ErrNotExist) {
		joined, err = s.joinFirst(ctx, t, token, &o)
	} else if err == nil {
		err = replaceExpired(ctx, t, token, o, joined.Name)
	}
	if err != nil {
		return joinError(err)
	}
	if s.CertsDir != "" {
		t.Say("--certs-dir is ignored: with --join-token, the certificates are in %s", o.Dir)
	}
	s.CertsDir, s.Name = o.Dir, joined.Name
	s.Join = append(s.Join, joined.Join...)
	if s.Given("port") && !nodehttp.IsLoopback(token.Address) {
		s.listenOn("")
	}
	if s.choosesPorts() {
		return nil
	}
	listen := joined.Listen
	if listen == "" || !isFree(ctx, listen) {
		// Nodes that started at the same time may have chosen the same ports.
		listen, err = freeAddress(ctx, token.Address)
		if err != nil {
			return err
		}
	}
	if joined.Listen == "" {
		joined.Listen = listen
		if err := joined.Write(o.Dir); err != nil {
			return err
		}
	}
	s.listenFrom(listen)
	return nil
}

// joinFirst gets the node's certificate.
func (s *Settings) joinFirst(ctx context.Context, t *term.Terminal, token *enroll.Token, o *enroll.Options) (*enroll.Joined, error) {
	if _, err := os.Lstat(filepath.Join(s.Dir, storeDir)); err == nil {
		return nil, fmt.Errorf("%s belongs to a node that did not join with a token; use another --data-dir", s.Dir)
	}
	t.Say("asking %s for a certificate; this machine must reach that port for clients", token.Address)
	joined, err := enroll.Join(ctx, token, *o)
	if err != nil {
		return nil, err
	}
	if err := joined.Write(o.Dir); err != nil {
		return nil, err
	}
	t.Say("%s received its certificate; its files are in %s", joined.Name, o.Dir)
	return joined, enroll.Finish(o.Dir)
}

// replaceExpired uses the token to get a new certificate if the node's has expired, because no
// member renews an expired one.
func replaceExpired(ctx context.Context, t *term.Terminal, token *enroll.Token, o enroll.Options, name string) error {
	own, err := certs.Load(o.Dir, certs.NodeOwner)
	if err != nil {
		return certdir.LoadError(err, certs.NodeOwner)
	}
	expires := own.Certificates[0].Leaf.NotAfter
	if time.Now().Before(expires) {
		return nil
	}
	t.Say("the certificate of %s expired at %s; a new one needs a valid --join-token", name, expires.UTC().Format(time.RFC3339))
	o.Name = name
	if _, err := enroll.Join(ctx, token, o); err != nil {
		return err
	}
	t.Say("%s received a new certificate", name)
	return enroll.Finish(o.Dir)
}

// choosesPorts reports whether the command line sets an address to listen on.
func (s *Settings) choosesPorts() bool {
	return s.Given("port") || s.Given("listen") || s.Given("peer-listen") || s.Given("gossip-listen")
}

// listenFrom sets all addresses to listen on: the given one, and the next two ports.
func (s *Settings) listenFrom(address string) {
	host, port, _ := net.SplitHostPort(address)
	first, _ := strconv.Atoi(port)
	for i, to := range []*string{&s.Listen, &s.PeerListen, &s.GossipListen} {
		*to = net.JoinHostPort(host, strconv.Itoa(first+i))
	}
}

// joinError adds the exit code to an error of a join.
func joinError(err error) error {
	if e, ok := errors.AsType[*api.RouteError](err); ok {
		return &nodeapi.ProblemError{Code: e.Code, Message: e.Message, Status: e.Status}
	}
	code := exit.Usage
	if connection, ok := errors.AsType[*net.OpError](err); ok && connection.Op == "dial" {
		code = exit.Unreachable
	}
	return exit.With(code, err)
}
