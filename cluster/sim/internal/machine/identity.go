package machine

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/messages"
)

// identities stores a node's identity on its simulated disk.
type identities struct {
	ring  *ringaudit.Audit
	store rows.Store
	// latest has every submitted change, durable those on disk.
	latest, durable *messages.Identity
}

var _ node.Identities = (*identities)(nil)

// identityKey is the row of the identity.
func identityKey() []byte { return []byte("\x01simulated identity") }

// Identities reads the node's identity, or creates one, and counts the start. The disk
// decides: with an empty disk the machine becomes a new node, with an older copy of its
// disk it has its old identity.
func (h *Host) Identities(l *Life) (node.Identities, error) {
	id := &messages.Identity{}
	value, found, err := l.Store.Get(identityKey())
	if err == nil && found {
		err = proto.Unmarshal(value, id)
	}
	if err != nil {
		return nil, fmt.Errorf("read the node's identity: %w", err)
	}
	if !found {
		id.NodeId = h.ID
		id.StoreId = h.env.newStoreID()
	}
	id.Name = h.Name
	id.Boot++
	h.ID = id.GetNodeId()
	h.Store = id.GetStoreId()
	value, err = proto.MarshalOptions{Deterministic: true}.Marshal(id)
	if err != nil {
		return nil, fmt.Errorf("encode the node's identity: %w", err)
	}
	write := &rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: identityKey(), Value: value}}, Sync: true}
	if err := h.Disk.Engine().Commit([]*rows.Write{write}, true); err != nil {
		return nil, fmt.Errorf("count the start of the node: %w", err)
	}
	h.env.Ring.Reread(h.audited())
	return &identities{ring: h.env.Ring, store: l.Store, latest: id, durable: id}, nil
}

// newNodeID returns an unused node ID.
func (e *Env) newNodeID() string {
	e.nodeIDs++
	return fmt.Sprintf("01SIM%021d", e.nodeIDs)
}

// newStoreID returns the ID of an empty disk.
func (e *Env) newStoreID() string {
	e.storeIDs++
	return fmt.Sprintf("store %d", e.storeIDs)
}

// Identity returns the durable identity.
func (i *identities) Identity() *messages.Identity { return i.durable }

// SubmitIdentity changes the identity, and other rows with it.
func (i *identities) SubmitIdentity(update func(*messages.Identity), done func(error), with ...rows.Op) {
	next := proto.CloneOf(i.latest)
	update(next)
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(next)
	if err != nil {
		done(err)
		return
	}
	i.latest = next
	ops := append([]rows.Op{{Kind: rows.Put, Key: identityKey(), Value: value}}, with...)
	i.store.Submit(&rows.Write{Ops: ops, Sync: true, Done: func(err error) {
		if err == nil {
			i.durable = next
			i.ring.Founded(next)
		}
		done(err)
	}})
}
