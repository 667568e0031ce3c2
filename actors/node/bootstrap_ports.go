package node

import (
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// ports implements bootstrap.Ports.
type ports struct {
	nodeID     string
	identities Identities
	rng        *rand.Rand
	// notify tells the root that the node belongs to a cluster. Any goroutine may call it.
	notify func(*formed)
}

func (p ports) Identity() *messages.Identity { return p.identities.Identity() }

func (p ports) Accept(plan *messages.BootstrapPlan, done func(error)) {
	p.identities.SubmitIdentity(func(id *messages.Identity) { id.Plan = proto.CloneOf(plan) }, done)
}

func (p ports) Release(done func(error)) {
	p.identities.SubmitIdentity(func(id *messages.Identity) { id.Plan = nil }, done)
}

func (p ports) Form(plan *messages.BootstrapPlan, done func(error)) {
	if p.Identity().GetClusterId() == plan.GetClusterId() {
		// The cluster was formed before, and its state has changed since.
		done(nil)
		return
	}
	ops, err := FormWrite(plan, p.nodeID)
	if err != nil {
		done(err)
		return
	}
	p.identities.SubmitIdentity(func(id *messages.Identity) {
		id.ClusterId = plan.GetClusterId()
		id.Plan = proto.CloneOf(plan)
		if ring.SharesLogs(plan.GetTable()) {
			id.Level = max(id.GetLevel(), feature.SharedLogs.Level()) // older programs would misread the rows
		}
	}, p.then(plan.GetClusterId(), done), ops...)
}

func (p ports) Join(clusterID string, done func(error)) {
	p.identities.SubmitIdentity(func(id *messages.Identity) { id.ClusterId = clusterID }, p.then(clusterID, done))
}

// then returns a callback that tells the root that the node belongs to a cluster, before it calls
// done.
func (p ports) then(clusterID string, done func(error)) func(error) {
	return func(err error) {
		if err == nil {
			p.notify(&formed{clusterID})
		}
		done(err)
	}
}

func (p ports) NewClusterID() string {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:8], p.rng.Uint64())
	binary.BigEndian.PutUint64(b[8:], p.rng.Uint64())
	return hex.EncodeToString(b[:])
}
