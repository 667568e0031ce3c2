package client

import "time"

// nearEnough is how much longer than with the nearest node a handshake may take. Such a node is as good, whatever its
// zone is called.
const nearEnough = 2 * time.Millisecond

// chooseNear takes the nodes in the client's zone in turn, for stale queries. The client's zone is that of the node with the
// fastest handshake. The result is nil if none of them is healthy.
func (c *Client) chooseNear(turn int, avoid *peer) *peer {
	peers := *c.peers.Load()
	var nearest *peer
	for _, p := range peers {
		if p.healthy() && (nearest == nil || p.handshake.Load() < nearest.handshake.Load()) {
			nearest = p
		}
	}
	near := make([]*peer, 0, 16)
	for _, p := range peers {
		if nearest != nil && p != avoid && p.healthy() &&
			(p.zoneName() == nearest.zoneName() || p.handshake.Load()-nearest.handshake.Load() <= int64(nearEnough)) {
			near = append(near, p)
		}
	}
	if len(near) == 0 {
		return nil
	}
	return near[uint(turn)%uint(len(near))]
}

func (p *peer) zoneName() string {
	if zone := p.zone.Load(); zone != nil {
		return *zone
	}
	return ""
}
