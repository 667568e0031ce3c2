package cluster

import (
	"crypto/x509"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/internal/members"
	"github.com/ringmaster/ringmaster/cluster/internal/presence"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func (p *parts) openPort() (err error) {
	p.port, err = listen(p.cfg.ports()[0])
	if err != nil {
		return err
	}
	p.self.ApiAddress, err = p.advertised(p.port.Addr())
	return err
}

func (p *parts) openLinks(o *opening) (err error) {
	var versions []*messages.KindVersion
	for _, b := range p.cfg.Behaviors {
		versions = append(versions, &messages.KindVersion{Kind: b.Kind(), Version: b.Version()})
	}
	o.system = newSystem(p.self.GetNodeId(), p.logger)
	p.relay = presence.NewRelay(o.system, p.members.Others)
	p.links, err = transport.Start(transport.Config{
		System: o.system, NodeID: p.self.GetNodeId(), Name: p.self.GetName(), Boot: p.self.GetBoot(), Version: p.cfg.Version,
		Level: p.self.GetLevel(), Behaviors: versions, ClusterID: p.store.ClusterID(), Listen: p.cfg.PeerListen,
		Schedules: protocol.DeclaredSchedules(p.cfg.Behaviors), CurrentTLS: p.trust.CurrentPeer, QueueBytes: p.memory.Plan.PeerQueue,
		VerifyPeer: func(cert *x509.Certificate, nodeID, name string) error {
			return p.trust.VerifyPeer(p.members, cert, nodeID, name)
		},
		LevelNeeded: func() uint32 { return ring.LevelNeeded(p.members.Table()) },
		Types:       wireTypes(), Targets: wireTargets(), Intercept: p.faults.InterceptLinks(p.members.NamesOf),
		Resolve: p.members.PeerAddress, ResolveOther: p.members.OtherPeerAddress, Notify: p.members.PeerEvent, Logger: p.logger,
	})
	if err != nil {
		return err
	}
	p.trust.Tunnels = trust.Tunnels{NodeAt: p.members.NodeAt, Links: p.links}
	if p.cfg.Advertise != "" {
		p.trust.Tunnels.Own = p.self.GetApiAddress()
		p.trust.Tunnels.Port = p.port.Addr().String()
	}
	p.self.PeerAddress, err = p.advertised(p.links.Addr())
	return err
}

func (p *parts) openGossip(o *opening) (err error) {
	o.clusterTime = members.NewCheckedClock(p.faults.Clock(), members.SteadyClock(), max(p.cfg.Expect, len(o.stored.GetMembers())))
	p.gossip, err = gossip.Start(gossip.Config{
		NodeID: p.self.GetNodeId(), Name: p.self.GetName(), Boot: p.self.GetBoot(), ClusterID: p.store.ClusterID,
		Bind: p.cfg.GossipListen, Advertise: p.gossipHost(), Join: p.cfg.Join, Keys: p.cfg.GossipKeys,
		Clock: p.faults.Clock(), Probed: o.clusterTime.Probed, Known: p.members.Known, MetCluster: p.otherClusters.Met, Reached: p.reached,
		Intercept: p.faults.InterceptGossip(p.members.NamesOf), Notify: p.members.GossipEvent, Logger: p.logger,
		Meta: gossip.Meta{
			APIAddress: p.self.GetApiAddress(), PeerAddress: p.self.GetPeerAddress(),
			Zone: p.cfg.Zone, Version: p.cfg.Version, Weight: p.cfg.Weight, Level: p.self.GetLevel(), Expect: uint32(p.cfg.Expect),
			Loops: p.self.GetLoops(),
		},
	})
	if err != nil {
		return err
	}
	p.self.GossipAddress = p.gossip.Address()
	p.keyring = keyring.NewNode(p.gossip, p.cfg.GossipKeyFile, p.logger)
	p.followingKeys = startRoutine(p.keyring.Follow)
	return nil
}
