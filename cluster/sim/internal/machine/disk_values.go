package machine

import "github.com/ringmaster/ringmaster/actors/replica/rows"

// ValueFiles is implemented by an Engine that keeps large values in files. It survives damage to those
// files, and records which rows are affected.
type ValueFiles interface {
	rows.Splicer
	rows.DamageRecorder
}

// valueStore is a store with value files.
type valueStore struct {
	*store
	ValueFiles
}
