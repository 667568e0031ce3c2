package life

import (
	"slices"
	"testing"
)

// An action is a fault, or something that an operator does. It runs beside the workload. Afterward, the story follows the
// advice of status, so an action may leave a pause, a drained node or a plan behind.
type action struct {
	name string
	run  func(*life)
	// commands are those that change something. The action fails unless it runs each.
	commands []string
	// crash lets the story kill a node at any moment of the action.
	crash bool
}

// upgradeActions start each life, on the newest release.
var upgradeActions = []action{
	{name: "upgrade and downgrade a node", run: (*life).tryUpgrade},
	{name: "upgrade Ringmaster", run: (*life).upgrade, commands: []string{"upgrade finalize"}},
}

// actions are the rest of the story, in any order.
var actions = []action{
	// Machines.
	{name: "kill a node", run: (*life).killNode},
	{name: "kill all nodes", run: (*life).killAll},
	{name: "stop two nodes at once", run: (*life).stopTwo},
	{name: "freeze a node", run: (*life).freezeNode},
	{name: "cut off a node", run: (*life).cutOffNode},
	{name: "slow a node down", run: (*life).slowNode},
	{name: "set a clock wrong", run: (*life).skewClock},
	{name: "fail a disk", run: (*life).failDisk},
	{name: "lose a disk", run: (*life).loseDisk},
	{name: "lose a node", run: (*life).loseNode},
	{name: "damage a file", run: (*life).damageFile},
	{name: "set one disk back", run: (*life).setDiskBack},
	{name: "set all disks back", run: (*life).setAllDisksBack},
	{name: "stall a log", run: (*life).stallLog},
	{name: "overload", run: (*life).overload},

	// Members.
	{name: "grow", run: (*life).grow, commands: []string{"node", "certs node"}},
	{name: "shrink", run: (*life).shrink, commands: []string{"node decommission", "node recommission"}},
	{name: "drain a node", run: (*life).drain, commands: []string{"node drain", "node undrain"}},
	{name: "rebalance by hand", run: (*life).rebalanceByHand, commands: []string{"rebalance apply", "rebalance cancel"}},
	{name: "join with a token or secret", run: (*life).joinBothWays, commands: []string{"join-token", "join-token revoke", "certs secret"}},

	// Releases of the application.
	{name: "deploy", run: (*life).deployNext},
	{name: "rename commands", run: (*life).rename},
	{name: "roll back", run: (*life).rollBack, commands: []string{"failing retry", "workflow retry"}},
	{name: "rehearse on real requests", run: (*life).rehearseLive, crash: true},
	{name: "undo a release", run: (*life).undoRelease, commands: []string{"actor undo"}},
	{name: "migrate", run: (*life).migrate, commands: []string{"actor upgrade"}},

	// Backups and disasters.
	{name: "back up", run: (*life).backUp, commands: []string{"backup create", "backup delete", "backup schedule run"}, crash: true},
	{name: "move the archive", run: (*life).moveArchive, commands: []string{"backup schedule delete", "backup schedule set"}, crash: true},
	{name: "restore a backup", run: (*life).restoreBackup, commands: []string{"restore", "subscription resume"}},
	{name: "restore the archive", run: (*life).restoreArchive, commands: []string{"restore"}},
	{name: "recover", run: (*life).recoverMajority, commands: []string{"recover apply"}},
	{name: "recover and reset", run: (*life).recoverAndReset, commands: []string{"recover apply", "recover reset"}},

	// Data.
	{name: "undo", run: (*life).undo, commands: []string{"actor undo"}, crash: true},
	{name: "restore actors", run: (*life).restoreActors, commands: []string{"actor delete", "actor restore"}, crash: true},
	{name: "repair followers", run: (*life).repairFollowers, commands: []string{"actor restore", "actor undo"}},
	{name: "restore a kind", run: (*life).restoreKind, commands: []string{"actor restore"}},
	{name: "import rows", run: (*life).importRows, commands: []string{"import"}, crash: true},
	{name: "import an export", run: (*life).importExport, commands: []string{"import"}, crash: true},
	{name: "erase", run: (*life).erase, commands: []string{"actor erase"}, crash: true},

	// Work.
	{name: "call and fence", run: (*life).callAndFence, commands: []string{"call", "outcome"}, crash: true},
	{name: "pause", run: (*life).pause, commands: []string{"pause"}, crash: true},
	{name: "pause and resume tasks", run: (*life).pauseTasks, commands: []string{"resume"}, crash: true},
	{name: "discard", run: (*life).discard, commands: []string{"failing discard"}, crash: true},
	{name: "drain a backlog", run: (*life).drainBacklog},
	{name: "fork", run: (*life).fork, commands: []string{"workflow start", "workflow signal", "workflow fork"}, crash: true},
	{name: "cancel a run", run: (*life).cancelRun, commands: []string{"workflow cancel"}, crash: true},
	{name: "skip events", run: (*life).skipEvents, commands: []string{"subscription skip", "subscription resend"}, crash: true},
	{name: "replace a feed", run: (*life).replaceFeed, commands: []string{"subscription delete", "subscription create"}, crash: true},

	// Keys.
	{name: "rotate the gossip key", run: (*life).rotateGossipKey, commands: []string{"keyring add", "keyring use", "keyring remove"}},
	{name: "rotate the backup key", run: (*life).rotateBackupKey, commands: []string{"backup keygen"}, crash: true},
	{name: "rotate a secret", run: (*life).rotateSecret, commands: []string{"subscription pause", "subscription update"}, crash: true},
	{name: "rotate certificates", run: (*life).rotateCertificates, commands: []string{"certs renew"}, crash: true},
	{name: "grant", run: (*life).grant, commands: []string{"access token", "access ticket", "access revoke", "certs client"}, crash: true},
}

func actionNamed(t *testing.T, name string) action {
	i := slices.IndexFunc(actions, func(a action) bool { return a.name == name })
	if i < 0 {
		t.Fatalf("no action has the name %q", name)
	}
	return actions[i]
}
