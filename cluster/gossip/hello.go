package gossip

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

// hello sends a hello on a dialed stream, and returns the answer.
func (s *streams) hello(conn net.Conn, address string) (*messages.GossipVerdict, error) {
	self := s.self()
	hello := &messages.GossipHello{
		Protocol: helloProtocol, ClusterId: s.clusterID(), Instance: s.instance, NodeId: self.NodeID, Started: self.Started.UnixNano(),
	}
	if key := s.primaryKey(); key != nil {
		hello.Nonce = make([]byte, nonceSize)
		rand.Read(hello.Nonce) // Never fails.
		hello.Proof = prove(key, hello.Nonce)
	}
	if err := writeMessage(conn, hello); err != nil {
		return nil, err
	}
	verdict := &messages.GossipVerdict{}
	conn.SetReadDeadline(time.Now().Add(s.timeout / 2))
	err := readMessage(conn, verdict)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = probeHTTP(conn, err)
	}
	if err != nil {
		return nil, notGossip(address, err)
	}
	conn.SetReadDeadline(time.Time{})
	return verdict, nil
}

// probeHTTP finds out whether the other side is an HTTP server that waits for the end of a
// request.
func probeHTTP(conn net.Conn, err error) error {
	conn.SetDeadline(time.Now().Add(silentTimeout))
	if _, err := io.WriteString(conn, "\r\n\r\n"); err != nil {
		return err
	}
	start := make([]byte, len(httpStart))
	if _, failed := io.ReadFull(conn, start); failed == nil && string(start) == httpStart {
		return errHTTP
	}
	return err
}

const (
	httpStart     = "HTTP/"
	silentTimeout = 500 * time.Millisecond
)

var errHTTP = errors.New("it is a client port")

// A port for clients answers a hello with one of these, depending on whether it uses TLS.
var (
	errClientPort = errors.New("it is the port for clients; --join needs the gossip port, 7422 by default")
	errClosed     = errors.New("it closed the connection; --join needs a port for gossip, 7422 by default, or for clients")
)

// notGossip explains why there is no answer to a hello.
func notGossip(address string, err error) error {
	switch {
	case errors.Is(err, errHTTP):
		return errClientPort
	case errors.Is(err, io.EOF), machine.Is(err, syscall.ECONNRESET):
		return errClosed
	}
	return fmt.Errorf("gossip hello to %s: %w", address, err)
}

// introduce exchanges hellos on a dialed stream, and handles the answer.
func (s *streams) introduce(conn net.Conn, address string) error {
	verdict, err := s.hello(conn, address)
	if err != nil {
		return err
	}
	kind := map[messages.GossipVerdictCode]error{
		messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_KEY:  ErrKeyMismatch,
		messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_SELF: errSelf,
	}[verdict.GetCode()]
	switch {
	case verdict.GetCode() == messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_WELCOME:
		return s.checkRival(verdict.GetRival())
	case verdict.GetCode() == messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_CLUSTER:
		// The reason is not repeated, because earlier releases advise in it to empty this node's directory.
		_, rest, _ := errtext.BelongsToCluster.Cut(verdict.GetReason())
		theirs, _, _ := strings.Cut(strings.TrimSpace(rest), ",")
		s.metCluster(theirs, address)
		return fmt.Errorf("%w with %s: %s", ErrOtherCluster, address, clusterReason(theirs, s.clusterID()))
	case kind == nil:
		return fmt.Errorf("gossip with %s refused: %.300q", address, verdict.GetReason())
	}
	return fmt.Errorf("%w with %s: %.300s", kind, address, verdict.GetReason())
}

// accept checks an accepted stream, and passes it to memberlist if it is welcome.
func (s *streams) accept(conn net.Conn) {
	release := context.AfterFunc(s.ctx, func() { conn.Close() })
	defer release()
	conn.SetDeadline(time.Now().Add(s.timeout))
	hello := &messages.GossipHello{}
	if err := readMessage(conn, hello); err != nil {
		conn.Close()
		s.refused(conn.RemoteAddr().String(), fmt.Errorf("gossip hello: %w", err))
		return
	}
	verdict, err := s.check(hello)
	if err == nil {
		s.reached(hello.GetNodeId(), conn.LocalAddr())
		verdict.Rival = s.rivalOf(hello)
	} else if errors.Is(err, ErrOtherCluster) {
		host, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
		s.metCluster(hello.GetClusterId(), host)
	}
	if werr := writeMessage(conn, verdict); err != nil || werr != nil {
		conn.Close()
		if err != nil && !errors.Is(err, errSelf) {
			s.refused(conn.RemoteAddr().String(), err)
		}
		return
	}
	conn.SetDeadline(time.Time{})
	select {
	case s.out <- conn:
	case <-s.ctx.Done():
		conn.Close()
	}
}

func (s *streams) check(h *messages.GossipHello) (*messages.GossipVerdict, error) {
	ours := s.clusterID()
	switch {
	case h.GetProtocol() != helloProtocol:
		return verdict(messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_PROTOCOL, nil,
			fmt.Sprintf("gossip protocol %d is not supported, only %d; upgrade the older node", h.GetProtocol(), helloProtocol))
	case bytes.Equal(h.GetInstance(), s.instance):
		return verdict(messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_SELF, errSelf, "the node reached itself")
	case !s.proven(h):
		return verdict(messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_KEY, ErrKeyMismatch, s.keyReason(h))
	case ours != "" && h.GetClusterId() != "" && h.GetClusterId() != ours:
		return verdict(messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_CLUSTER, ErrOtherCluster, clusterReason(ours, h.GetClusterId()))
	}
	return &messages.GossipVerdict{Code: messages.GossipVerdictCode_GOSSIP_VERDICT_CODE_WELCOME}, nil
}

func verdict(code messages.GossipVerdictCode, kind error, reason string) (*messages.GossipVerdict, error) {
	err := errors.New(reason)
	if kind != nil {
		err = fmt.Errorf("%w: %s", kind, reason)
	}
	return &messages.GossipVerdict{Code: code, Reason: reason}, err
}

// clusterReason does not say which node must give way: the one that dials may have the only copy of the data.
func clusterReason(accepter, dialer string) string {
	return fmt.Sprintf("%s %.64s, and the joining node to cluster %.64s; keep the data directories of both, "+
		"and see 'ringmaster explain %s'", errtext.BelongsToCluster, accepter, dialer, apitypes.ErrorIDOtherCluster)
}

func (s *streams) keyReason(h *messages.GossipHello) string {
	const next = "; use the same --gossip-key on all nodes, or a current cluster secret"
	switch {
	case len(h.GetProof()) == 0:
		return "it has a gossip key, and the joining node has none" + next
	case s.primaryKey() == nil:
		return "it has no gossip key, and the joining node has one" + next
	}
	return "its gossip key differs from that of the joining node" + next
}

func (s *streams) primaryKey() []byte {
	if s.keyring == nil {
		return nil
	}
	return s.keyring.GetPrimaryKey()
}

// proven reports whether the dialer has one of our keys, or neither side has a key.
func (s *streams) proven(h *messages.GossipHello) bool {
	if s.keyring == nil {
		return len(h.GetProof()) == 0
	}
	if len(h.GetNonce()) != nonceSize {
		return false
	}
	return slices.ContainsFunc(s.keyring.GetKeys(), func(key []byte) bool { return hmac.Equal(prove(key, h.GetNonce()), h.GetProof()) })
}

func prove(key, nonce []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("ringmaster gossip hello"))
	mac.Write(nonce)
	return mac.Sum(nil)
}

func writeMessage(w io.Writer, m proto.Message) error {
	b := append([]byte(helloMagic), 0, 0)
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m)
	if err != nil {
		return err
	}
	size := len(b) - len(helloMagic) - 2
	if size > helloMax {
		return fmt.Errorf("hello has %d bytes, the limit is %d", size, helloMax)
	}
	binary.BigEndian.PutUint16(b[len(helloMagic):], uint16(size))
	_, err = w.Write(b)
	return err
}

func readMessage(r io.Reader, m proto.Message) error {
	var head [len(helloMagic) + 2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return err
	}
	if strings.HasPrefix(string(head[:]), httpStart) {
		return errHTTP
	}
	if string(head[:len(helloMagic)]) != helloMagic {
		return fmt.Errorf("it is not a Ringmaster gossip port: the first bytes are %q", head[:len(helloMagic)])
	}
	size := binary.BigEndian.Uint16(head[len(helloMagic):])
	if size > helloMax {
		return fmt.Errorf("it has %d bytes, the limit is %d", size, helloMax)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(r, b); err != nil {
		return err
	}
	return proto.UnmarshalOptions{RecursionLimit: 10}.Unmarshal(b, m)
}
