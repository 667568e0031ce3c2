package history

import "fmt"

// RemovedByRecovery is the reason that the ring table has for the lost nodes of a recovery. Released programs write the same text.
const RemovedByRecovery = "removed by a recovery"

// ConflictError stops a node that has taken writes on an outdated copy of its disk. Only an operator may give up either
// history, so the node keeps its data and its identity.
type ConflictError struct {
	// Node is the name of the node, and Witness that of a member with the other history.
	Node, Witness string
}

// Error implements error.
func (e *ConflictError) Error() string { return e.Problem() + "; " + e.Choice() }

// Problem describes the two histories.
func (e *ConflictError) Problem() string {
	return fmt.Sprintf("the cluster has two histories: %s took writes on an outdated copy of its disk, "+
		"and %s may have earlier writes that the copy lacks; both are kept", e.Node, e.Witness)
}

// Choice tells an operator how to continue. It is the same for all nodes that one witness has stopped.
func (e *ConflictError) Choice() string {
	return fmt.Sprintf("choose a history: to keep the new writes, stop %[1]s and rename 'store' in its data directory to 'retired-store'; "+
		"to keep the history of %[1]s, rename it on the nodes that have stopped instead; then start all nodes, and follow "+
		"'ringmaster status'; 'ringmaster export KIND --partial --backup DIR/retired-store' reads the other history", e.Witness)
}
