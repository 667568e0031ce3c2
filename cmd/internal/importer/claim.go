package importer

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client/wire"
)

// A claim tells imports with other journals that these rows are taken: an import on another machine,
// or one that restarts without its disk. It lasts as long as a session, an hour after its last renewal.
//
// The claim is a session whose ID follows from the first rows. It runs no commands. For each bit of
// its journal's random number, an import fences one of two sequence numbers, and then looks whether
// the other one is fenced. Of two imports that start together, at least one sees the other.
type claim struct {
	cluster   Cluster
	session   *JournalSession
	partition uint64
	owner     uint32
}

func newClaim(c Cluster, name string, firstRows uint64, owner uint32) *claim {
	sum := sha256.Sum256(fmt.Appendf(nil, "import %q %d", name, firstRows))
	_, partitions := c.Cluster()
	return &claim{
		cluster: c, session: &JournalSession{ID: sum[:wire.SessionBytes]}, owner: owner,
		partition: 1 + uint64(binary.BigEndian.Uint32(sum[wire.SessionBytes:])%partitions),
	}
}

// take returns ErrClaimed if another import has claimed the rows.
func (c *claim) take() error {
	// Looking first keeps a latecomer from leaving its own bits.
	if err := c.checkOthers(); err != nil {
		return err
	}
	for _, r := range askOutcomes(c.cluster, c.bits(c.owner), func(JournalRequest) time.Duration { return 0 }) {
		if r.fate != fenced {
			return r.err
		}
	}
	return c.checkOthers()
}

func (c *claim) checkOthers() error {
	for _, r := range askOutcomes(c.cluster, c.bits(^c.owner), func(JournalRequest) time.Duration { return neverFence }) {
		switch r.fate {
		case forgotten:
		case unknown:
			return r.err
		default:
			return ErrClaimed
		}
	}
	return nil
}

// renew extends the claim, without waiting. Only a new fence counts as a use of the session.
func (c *claim) renew(now time.Time) {
	for _, request := range append(c.bits(c.owner), c.request(uint64(now.Unix()))) {
		askOutcome(c.cluster, request, 0, func(result) {})
	}
}

func (c *claim) bits(number uint32) (requests []JournalRequest) {
	for bit := range uint32(32) {
		requests = append(requests, c.request(uint64(1+2*bit+number>>bit&1)))
	}
	return requests
}

func (c *claim) request(sequence uint64) JournalRequest {
	return JournalRequest{Session: c.session, Partition: c.partition, Sequence: sequence, LowWater: 1}
}
