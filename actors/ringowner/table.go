package ringowner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/ringstore"
	"github.com/ringmaster/ringmaster/messages"
)

// tableBytesMax limits the encoded table, to about 100,000 replicas. Every node encodes and stores
// all of it at each change, so it should stay far smaller.
const tableBytesMax = actors.TurnBytesMax

// The commands and queries of the ring's table, which is the actor ring/table on the
// system partition.
var (
	// Register adds a node, or updates its name, addresses, boot or version.
	Register = actors.NewCommand[*messages.RegisterMemberRequest, *messages.RingChange](ring.SystemKind, "Register")
	// registerAll is Register for several nodes. It skips those that Register would reject.
	registerAll = actors.NewCommand[*messages.RegisterMembersRequest, *messages.RingChange](ring.SystemKind, "RegisterAll")
	// Move changes the targets of groups and their preferred masters, if the table is still the
	// one that the plan was based on.
	Move = actors.NewCommand[*messages.MoveRequest, *messages.RingChange](ring.SystemKind, "Move")
	// Settle ends moves that have reached their targets.
	Settle = actors.NewCommand[*messages.SettleRequest, *messages.RingChange](ring.SystemKind, "Settle")
	// Stand changes the state of a member.
	Stand = actors.NewCommand[*messages.StandRequest, *messages.RingChange](ring.SystemKind, "Stand")
	// Remove turns a member without replicas into a former member.
	Remove = actors.NewCommand[*messages.RemoveRequest, *messages.RingChange](ring.SystemKind, "Remove")
	// Forget removes a silent member that never had a replica. It may return under the
	// same identity.
	Forget = actors.NewCommand[*messages.RemoveRequest, *messages.RingChange](ring.SystemKind, "Forget")
	// Approve stores a plan to apply, or ends one.
	Approve = actors.NewCommand[*messages.ApproveRequest, *messages.RingChange](ring.SystemKind, "Approve")
	// RaiseLevel raises the feature level of the cluster.
	RaiseLevel = actors.NewCommand[*messages.RaiseLevelRequest, *messages.RingChange](ring.SystemKind, "RaiseLevel")
	// GetTable reads the table.
	GetTable = actors.NewQuery[*messages.GetTableRequest, *messages.Table](ring.SystemKind, "GetTable")
)

// The codes of rejected commands.
const (
	// RejectNotFormed: no cluster has been formed yet.
	RejectNotFormed = "not_formed"
	// RejectInvalid: the request is invalid.
	RejectInvalid = "invalid"
	// RejectNameTaken: the name belongs to another node.
	RejectNameTaken = "name_taken"
	// RejectStaleEpoch: the table has changed since the request was made.
	RejectStaleEpoch = "stale_epoch"
	// RejectFormer: the node was removed from the cluster for good.
	RejectFormer = "former"
	// RejectUnknown: the cluster has no such member.
	RejectUnknown = "unknown_member"
	// RejectHolds: the member still has replicas.
	RejectHolds = "holds_copies"
)

// Behavior is the behavior of the ring's table. Every change increments its epoch.
func Behavior() *actors.Behavior {
	return actors.Define(ring.SystemKind, append(ringstore.Options(),
		actors.On(Register, onceFormed(register)),
		actors.On(registerAll, onceFormed(registerSeveral)),
		actors.On(Move, move),
		actors.On(Settle, onceFormed(settle)),
		actors.On(Split, split),
		actors.On(Stand, onceFormed(changeState)),
		actors.On(Remove, onceFormed(remove)),
		actors.On(Forget, onceFormed(forget)),
		actors.On(Approve, onceFormed(approve)),
		actors.On(RaiseLevel, onceFormed(raiseLevel)),
		actors.On(Finalize, onceFormed(finalize)),
		actors.On(AwaitUpgrade, onceFormed(awaitUpgrade)),
		actors.On(Restore, onceFormed(restore)),
		actors.On(PauseWork, onceFormed(pauseWork)),
		actors.On(SetArchive, onceFormed(setArchive)),
		actors.On(Recover, onceFormed(recordRecovery)),
		actors.Read(GetTable, getTable),
		actors.MaxState(tableBytesMax),
		actors.MaxReply(tableBytesMax),
	)...)
}

// tableHandler handles a command that changes the table.
type tableHandler[M proto.Message] = func(*actors.Tx[*messages.Table], M) (*messages.RingChange, error)

// onceFormed makes a handler reject commands until the cluster is formed.
func onceFormed[M proto.Message](handle tableHandler[M]) tableHandler[M] {
	return func(tx *actors.Tx[*messages.Table], m M) (*messages.RingChange, error) {
		if err := checkFormed(tx.State); err != nil {
			return nil, err
		}
		return handle(tx, m)
	}
}

func getTable(v actors.View[*messages.Table], _ *messages.GetTableRequest) (*messages.Table, error) {
	return v.State, nil
}

// register adds or replaces the entry of one node. An unchanged entry has no effect, nor does an entry with an
// older boot than the table's.
func register(tx *actors.Tx[*messages.Table], m *messages.RegisterMemberRequest) (*messages.RingChange, error) {
	table := tx.State
	member := m.GetMember()
	if member.GetNodeId() == "" || member.GetName() == "" {
		return nil, actors.Reject(RejectInvalid, "a member needs a node ID and a name; node ID %q, name %q",
			member.GetNodeId(), member.GetName())
	}
	i := slices.IndexFunc(table.GetFormer(), func(f *messages.FormerMember) bool { return f.GetNodeId() == member.GetNodeId() })
	if i >= 0 {
		return nil, actors.Reject(RejectFormer,
			"node %s was removed from this cluster: %s; when it restarts, it sets its data aside and joins as a new node",
			member.GetNodeId(), table.GetFormer()[i].GetReason())
	}
	if err := supports(table, member); err != nil {
		return nil, err
	}
	other := ring.MemberByName(table, member.GetName())
	if other.GetNodeId() == member.GetNodeId() {
		other = nil
	}
	if other != nil && other.GetNodeId() != m.GetReplaces() {
		return nil, actors.Reject(RejectNameTaken,
			"node %s cannot use the name %q, which belongs to node %s; start it with another --name",
			member.GetNodeId(), member.GetName(), other.GetNodeId())
	}
	at, known := slices.BinarySearchFunc(table.GetMembers(), member.GetNodeId(), func(m *messages.Member, id string) int {
		return strings.Compare(m.GetNodeId(), id)
	})
	switch {
	case !known:
		if release := member.GetRelease(); release != "" && !slices.Contains(protocol.ReleasesOf(table), release) {
			emit(tx, protocol.DeployEvent, member.GetName(), nil, "%s joins with the new release %s", member.GetName(), release)
		}
		table.Members = slices.Insert(table.Members, at, member)
		setBlank(table, member.GetNodeId(), true)
		emit(tx, MemberJoined, member.GetName(), nil, "%s joined as node %s", member.GetName(), member.GetNodeId())
	case proto.Equal(table.Members[at], member) || isOutdated(member, table.Members[at]):
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	default:
		before := table.GetMembers()[at]
		restartUpgradeWait(table, before, member)
		if member.GetRelease() != before.GetRelease() && member.GetBoot() != before.GetBoot() {
			emit(tx, protocol.DeployEvent, member.GetName(), nil, "%s runs release %s instead of %s",
				member.GetName(), cmp.Or(member.GetRelease(), "unknown"), cmp.Or(before.GetRelease(), "an unknown one"))
		}
		table.Members[at] = member
	}
	if other != nil {
		replaceMember(tx, other, member)
	}
	return advance(table), nil
}

// registerSeveral registers nodes in one epoch. register changes nothing before it rejects a node.
func registerSeveral(tx *actors.Tx[*messages.Table], m *messages.RegisterMembersRequest) (*messages.RingChange, error) {
	table := tx.State
	epoch := tx.State.GetEpoch()
	changed := false
	for _, request := range m.GetMembers() {
		if change, err := register(tx, request); err == nil && change.GetEpoch() > epoch {
			table.Epoch, changed = epoch, true
		}
	}
	if !changed {
		return &messages.RingChange{Epoch: epoch}, nil
	}
	return advance(table), nil
}

// isOutdated reports whether a node's report is older than its entry: it is from an older
// boot, or from a second process with the same boot, which runs on a copy of the disk.
func isOutdated(member, entry *messages.Member) bool {
	return member.GetBoot() < entry.GetBoot() ||
		(member.GetBoot() == entry.GetBoot() && entry.GetLife() != 0 && member.GetLife() != entry.GetLife())
}

// replaceMember gives the name of a silent member to the node that replaces it. The old member
// keeps its replicas in the table until they are rebuilt elsewhere. It is considered
// dead, because its successor has its place.
func replaceMember(tx *actors.Tx[*messages.Table], old, member *messages.Member) {
	// Package health recognizes replaced members in older tables by this suffix.
	const digits = 6
	id := old.GetNodeId()
	old.Name += "-" + id[max(0, len(id)-digits):]
	setState(tx, old, messages.StandingState_STANDING_STATE_DEAD,
		fmt.Sprintf("node %s replaced it, with an empty disk", member.GetNodeId()))
	ring.MemberState(tx.State, id).ReplacedBy = member.GetNodeId()
}

func checkFormed(table *messages.Table) error {
	if table.GetClusterId() == "" || table.GetEpoch() == 0 {
		return actors.Reject(RejectNotFormed, "no cluster has been formed yet; start its first nodes with --expect")
	}
	return nil
}

// checkEpoch rejects a request that was planned on another table.
func checkEpoch(table *messages.Table, epoch uint64) error {
	if err := checkFormed(table); err != nil {
		return err
	}
	if epoch != table.GetEpoch() {
		return actors.Reject(RejectStaleEpoch, "the table is at epoch %d, but the plan is for epoch %d; plan again",
			table.GetEpoch(), epoch)
	}
	return nil
}

func advance(table *messages.Table) *messages.RingChange {
	table.Epoch++
	return &messages.RingChange{Epoch: table.GetEpoch()}
}
