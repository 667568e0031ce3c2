package cluster

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cluster/internal/presence"
	"github.com/ringmaster/ringmaster/messages"
)

// wireTypes are the messages that nodes exchange. No other type is ever decoded.
func wireTypes() []proto.Message {
	return []proto.Message{
		&messages.RaftBatch{}, &messages.SnapshotChunk{}, &messages.SnapshotAck{},
		&messages.RepairRequest{}, &messages.RepairResponse{},
		&messages.Call{}, &messages.Reply{}, &messages.Broadcasts{},
		&messages.NodeReport{}, &messages.TableUpdate{}, &messages.TableRequest{},
		&messages.TransferMastership{}, &messages.MasterAnnounce{},
		&messages.ReplicaCheck{}, &messages.ReplicaGone{},
		&messages.AttemptPoll{}, &messages.AttemptStatus{},
		&messages.MemoryAsk{}, &messages.MemoryAnswer{},
		&messages.OwnerAsk{}, &messages.OwnerView{},
		&messages.BootstrapOffer{}, &messages.BootstrapAnswer{}, &messages.BootstrapAsk{},
		&messages.BootstrapRelease{}, &messages.BootstrapDone{},
	}
}

// wireTargets are the actors that other nodes may send to. User actors are not among them:
// only the replica of their partition reaches them.
func wireTargets() []string {
	return []string{
		ringowner.NodeName, replica.InboxName, coordinator.CallsName, ringowner.Name, bootstrap.Name, presence.RelayName,
		"coordinator/", // answers to what a coordinator forwarded
	}
}
