package ringowner

// EventKind is the type of an Event.
type EventKind string

// The kinds of Event.
const (
	// Activated and Deactivated: the node became the ring owner, or ceased to be.
	Activated   EventKind = "activated"
	Deactivated EventKind = "deactivated"
	// TableLoaded: the table was read, at Epoch.
	TableLoaded EventKind = "table_loaded"
	// Registered: the table has a new entry for Node.
	Registered EventKind = "registered"
	// RegisterRefused: the table rejected the entry of Node; Detail has the code.
	RegisterRefused EventKind = "register_refused"
	// TransferAsked: the master of the group Partition was asked to transfer its mastership to
	// Node.
	TransferAsked EventKind = "transfer_asked"
	// TransferDone and TransferFailed: the outcome of a transfer.
	TransferDone   EventKind = "transfer_done"
	TransferFailed EventKind = "transfer_failed"
	// MoveStarted, MoveSettled and MoveCalledOff: the group Partition started to move, arrived at
	// its target, or stays where it was.
	MoveStarted   EventKind = "move_started"
	MoveSettled   EventKind = "move_settled"
	MoveCalledOff EventKind = "move_called_off"
	// SplitStarted and SplitSettled: groups started to split, or have split.
	SplitStarted EventKind = "split_started"
	SplitSettled EventKind = "split_settled"
	// MasterChosen: the group Partition has another preferred master, because of the load or to
	// balance the masterships.
	MasterChosen EventKind = "master_chosen"
	// MemberStateChanged: the state of Node changed to Detail.
	MemberStateChanged EventKind = "stood"
	// Stood is the former name of [MemberStateChanged].
	//
	// Deprecated: use [MemberStateChanged].
	Stood = MemberStateChanged
	// Removed: Node was removed from the cluster.
	Removed EventKind = "removed"
	// Level: the feature level was raised.
	Level EventKind = "level"
	// PlanDone: the approved plan was applied.
	PlanDone EventKind = "plan_done"
	// Refused: the table rejected a command of the owner; Detail has the code.
	Refused EventKind = "refused"
)

// Event is one action of an owner.
type Event struct {
	Kind      EventKind
	Partition uint64
	Node      string
	Epoch     uint64
	Detail    string
}
