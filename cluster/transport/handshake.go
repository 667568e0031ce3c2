package transport

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// A connection starts with a hello from each side, the dialer's first:
//
//	"RMLK" | length (4 bytes, big endian) | messages.LinkHello
const (
	helloMagic = "RMLK"
	// helloMax limits a hello in bytes. Most of a hello is the names of message types and
	// behaviors.
	helloMax = 64 << 10
	// protocolNow and protocolMin are the supported protocol versions.
	protocolNow = 1
	protocolMin = 1

	// instanceSize is the length of the random ID of a process. helloTextMax limits the texts in
	// a hello, which appear in logs.
	instanceSize = 16
	helloTextMax = 256
)

// HandshakeError is why two nodes could not open a link.
type HandshakeError struct {
	// Peer is the node ID that was dialed, or that the other side claims.
	Peer string
	// Address is the other side, host:port.
	Address string
	Code    messages.LinkRefusalCode
	Reason  string
	// Remote is set if the other side refused, not this node.
	Remote bool
}

func (e *HandshakeError) Error() string {
	who := "refused"
	if e.Remote {
		who = "was refused by the other side"
	}
	return fmt.Sprintf("link with node %q at %s %s: %s", e.Peer, e.Address, who, e.Reason)
}

func newInstance() []byte {
	b := make([]byte, instanceSize)
	rand.Read(b) // Never fails.
	return b
}

func writeHello(w io.Writer, h *messages.LinkHello) error {
	b := make([]byte, 0, 1024)
	b = append(b, helloMagic...)
	b = append(b, 0, 0, 0, 0)
	b, err := proto.MarshalOptions{}.MarshalAppend(b, h)
	if err != nil {
		return fmt.Errorf("encode hello: %w", err)
	}
	size := len(b) - len(helloMagic) - 4
	if size > helloMax {
		return fmt.Errorf("encode hello: it has %d bytes, the limit is %d", size, helloMax)
	}
	binary.BigEndian.PutUint32(b[len(helloMagic):], uint32(size))
	_, err = w.Write(b)
	return err
}

// readHello reads exactly one hello and validates it.
func readHello(r io.Reader) (*messages.LinkHello, error) {
	var head [len(helloMagic) + 4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, fmt.Errorf("read hello: %w", err)
	}
	if string(head[:len(helloMagic)]) != helloMagic {
		return nil, malformed("it is not a Ringmaster node: the first bytes are %q", head[:len(helloMagic)])
	}
	size := binary.BigEndian.Uint32(head[len(helloMagic):])
	if size > helloMax {
		return nil, malformed("hello has %d bytes, the limit is %d", size, helloMax)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, fmt.Errorf("read hello: %w", err)
	}
	h := &messages.LinkHello{}
	if err := (proto.UnmarshalOptions{RecursionLimit: depthMax}).Unmarshal(b, h); err != nil {
		return nil, malformed("hello: %v", err)
	}
	if err := checkHello(h); err != nil {
		return nil, err
	}
	return h, nil
}

func checkHello(h *messages.LinkHello) error {
	if h.GetRefusal() != nil {
		return nil
	}
	switch {
	case h.GetNodeId() == "" || len(h.GetNodeId()) > nodeIDMax:
		return malformed("node ID has %d bytes, want 1 to %d", len(h.GetNodeId()), nodeIDMax)
	case len(h.GetInstance()) != instanceSize:
		return malformed("instance has %d bytes, want %d", len(h.GetInstance()), instanceSize)
	case max(len(h.GetClusterId()), len(h.GetName()), len(h.GetVersion()), len(h.GetWantNodeId())) > helloTextMax:
		return malformed("a text is longer than %d bytes", helloTextMax)
	case h.GetLane() >= uint32(laneCount) && h.GetLane() != uint32(tunnelLane):
		return malformed("lane %d does not exist", h.GetLane())
	case len(h.GetTypes()) > typesMax:
		return malformed("%d message types, the limit is %d", len(h.GetTypes()), typesMax)
	case len(h.GetBehaviors()) > typesMax:
		return malformed("%d behaviors, the limit is %d", len(h.GetBehaviors()), typesMax)
	case h.GetProtocolMin() > h.GetProtocol():
		return malformed("protocol versions %d to %d", h.GetProtocolMin(), h.GetProtocol())
	}
	return nil
}

// refusal is the reason for refusing a hello; it becomes a HandshakeError.
type refusal struct {
	code   messages.LinkRefusalCode
	reason string
	// answer is the reason that the other side gets; default: reason.
	answer string
}

func (r *refusal) Error() string { return r.reason }

func refuse(code messages.LinkRefusalCode, format string, args ...any) *refusal {
	return &refusal{code: code, reason: fmt.Sprintf(format, args...)}
}

func malformed(format string, args ...any) error {
	return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_MALFORMED, format, args...)
}

// hello returns this node's hello.
func (t *Transport) hello(want string, lane Lane) *messages.LinkHello {
	return &messages.LinkHello{
		Protocol:    protocolNow,
		ProtocolMin: protocolMin,
		ClusterId:   t.ClusterID(),
		NodeId:      t.config.NodeID,
		Name:        t.config.Name,
		Boot:        t.config.Boot,
		Version:     t.config.Version,
		Instance:    t.instance,
		WantNodeId:  want,
		Lane:        uint32(lane),
		Types:       t.types.Names(),
		Level:       skewLevel(t.config.Level),
		NewestLevel: t.config.Level,
		Rests:       true,
		EntryBytes:  uint32(t.config.EntryBytes),
		Behaviors:   t.config.Behaviors,
		Schedules:   t.config.Schedules,
	}
}

// skewLevel returns the level that MaxSkew applies to. Programs of level 1 check the skew
// too, so a program of level 3 to 7 must present itself as level 2 to upgrade their cluster.
func skewLevel(level uint32) uint32 {
	if level >= 3 && level <= 7 {
		return 2
	}
	return level
}

// levelOf returns the newest feature level that the sender of h supports.
func levelOf(h *messages.LinkHello) uint32 { return max(h.GetLevel(), h.GetNewestLevel()) }

// checkPeer returns why this node may not talk to the sender of h, or nil. Both sides check
// this.
func (t *Transport) checkPeer(h *messages.LinkHello) *refusal {
	ours := t.ClusterID()
	theirs := h.GetClusterId()
	level := skewLevel(t.config.Level)
	switch {
	case h.GetProtocolMin() > protocolNow || h.GetProtocol() < protocolMin:
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_PROTOCOL,
			"node %s (version %s) supports link protocols %d to %d, and this node (version %s) %d to %d; upgrade the older one",
			label(h), h.GetVersion(), h.GetProtocolMin(), h.GetProtocol(), t.config.Version, protocolMin, protocolNow)
	case max(h.GetLevel(), level)-min(h.GetLevel(), level) > MaxSkew:
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_LEVEL,
			"node %s (version %s) has feature level %d, and this node (version %s) level %d, "+
				"but they may differ by at most %d; upgrade the older one through the versions in between",
			label(h), h.GetVersion(), levelOf(h), t.config.Version, t.config.Level, MaxSkew)
	case t.config.LevelNeeded != nil && levelOf(h) < t.config.LevelNeeded():
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_LEVEL,
			"node %s (version %s) has feature level %d, "+
				"but the cluster's upgrade to level %d is finalized; start that node with a newer program",
			label(h), h.GetVersion(), levelOf(h), t.config.LevelNeeded())
	case h.GetNodeId() == t.config.NodeID && string(h.GetInstance()) == string(t.instance):
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_SELF,
			"the node reached itself; check the peer addresses that the nodes advertise")
	case h.GetNodeId() == t.config.NodeID:
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_DUPLICATE_NODE,
			"two processes run as node %s: one data directory is a copy of the other; "+
				"stop the one that runs on the copy, and keep both directories",
			label(h))
	case ours != "" && theirs != "" && ours != theirs:
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_CLUSTER,
			"node %s belongs to cluster %s, and this node, %s, to cluster %s; "+
				"check the addresses, and keep the data directories of both",
			label(h), theirs, t.config.NodeID, ours)
	}
	return nil
}

// label returns a node's human-readable name.
func label(h *messages.LinkHello) string {
	if h.GetName() == "" {
		return h.GetNodeId()
	}
	return fmt.Sprintf("%s (%s)", h.GetName(), h.GetNodeId())
}

// asHandshakeError converts refusals to the error for callers; other errors stay
// unchanged.
func asHandshakeError(err error, peer, address string) error {
	if r, ok := errors.AsType[*refusal](err); ok {
		return &HandshakeError{Peer: peer, Address: address, Code: r.code, Reason: r.reason}
	}
	return err
}
