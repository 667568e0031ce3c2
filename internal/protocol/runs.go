package protocol

// The buckets of a workflow's run.
const (
	JournalBucket = "journal"
	ItemsBucket   = "items"
	SignalsBucket = "signals"
)

// Methods of every workflow that the engine's shell and the commands know by name.
const (
	EraseRunMethod     = "EraseRun"
	ReadProgressMethod = "ReadProgress"
	StartMapItemMethod = "StartMapItem"
)
