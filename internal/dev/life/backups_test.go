package life

import (
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// This file has the actions with backups and the archive of the log.

// clockMargin covers the difference between the test's clock and the time of a log entry.
const clockMargin = time.Second

// An archive is the location of the backup schedule.
type archive struct {
	location string
	// keys are the identity files that it has had.
	keys []string
	// count numbers locations and keys.
	count int
}

// withKeys returns some arguments, and then the flags that decrypt the archive.
func (a *archive) withKeys(args ...string) []string {
	for _, key := range a.keys {
		args = append(args, "--identity-file", key)
	}
	return args
}

func (l *life) newBackupKey() string {
	l.archive.count++
	key := l.site.path("backup-" + strconv.Itoa(l.archive.count) + ".key")
	l.run("backup", "keygen", key)
	l.archive.keys = append(l.archive.keys, key)
	return key
}

// startArchive sets a schedule with a new location, and deletes the previous one.
func (l *life) startArchive() {
	previous := l.archive.location
	l.archive.keys = nil
	key := l.newBackupKey()
	l.archive.location = l.site.path("backups-" + strconv.Itoa(l.archive.count))
	l.insist("backup", "schedule", "set", l.archive.location, "--recipients-file", key+".pub",
		"--every", "2m", "--keep", "4", "--log-every", "1s")
	l.awaitRecoveryPoint(time.Now())
	l.await("the end of all writes to the previous location", func() error { return os.RemoveAll(previous) })
}

// awaitRecoveryPoint waits until status says that the archive reaches a time, and returns how far it reaches.
func (l *life) awaitRecoveryPoint(at time.Time) time.Time {
	return l.awaitStatus("a recovery point after "+at.Format(clockFormat), func(r *report) bool {
		return r.Backup != nil && r.Backup.Archive != nil && r.Backup.Archive.RecoveryPoint.After(at)
	}).Backup.Archive.RecoveryPoint
}

// newBackup writes a backup, in place of the one that the previous action has written.
func (l *life) newBackup(flags ...string) string {
	path := l.site.path("manual.tar")
	l.must(os.RemoveAll(path))
	l.insist(append([]string{"backup", "create", path}, flags...)...)
	return path
}

func (l *life) backUp() {
	interrupted := l.site.path("interrupted")
	l.interrupt("backup", "create", interrupted, "--rate", "1")
	if o := l.try("backup", "delete", interrupted, "--yes"); o.code != cmd.ExitNotFound {
		l.must(o.err())
	}
	path := l.newBackup()
	l.run("backup", "verify", path)
	l.run("rehearse", path, "--seeds", "0")
	l.insist("backup", "schedule", "run")
	l.run(l.archive.withKeys("backup", "verify", l.archive.location)...)
}

func (l *life) moveArchive() {
	l.run("backup", "schedule", "delete", "--yes")
	l.letWork(1)
	l.startArchive()
}

func (l *life) rotateBackupKey() {
	l.insist("backup", "schedule", "set", "--recipients-file", l.newBackupKey()+".pub")
}

func (l *life) restoreBackup() {
	restore := l.backUpForRestore()
	l.letWork(1)
	restore()
}

// backUpForRestore writes a backup. Its result destroys the cluster, and restores that backup.
func (l *life) backUpForRestore() (restore func()) {
	kept := time.Now()
	path := l.newBackup("--verify")
	gone := time.Now()
	return func() {
		l.destroy()
		l.ledger.goBack(kept, gone)
		l.restore(path)
	}
}

// restoreArchive recovers a destroyed cluster to its recovery point, or to a moment shortly before.
func (l *life) restoreArchive() {
	moment := time.Now()
	kept := l.awaitRecoveryPoint(moment.Add(clockMargin))
	l.destroy()
	gone := time.Now()
	at := "latest"
	if l.random.IntN(2) == 0 {
		kept, gone = moment, moment
		at = moment.Format(time.RFC3339Nano)
	}
	l.ledger.goBack(kept.Add(-clockMargin), gone.Add(clockMargin))
	l.restore(l.archive.location, l.archive.withKeys("--at", at)...)
}

func (l *life) destroy() {
	l.kill(l.site.members...)
	l.abandonWork()
	l.wipe(l.site.members...)
}

// restore creates a cluster with another number of partitions from a backup. The first attempt is interrupted.
func (l *life) restore(location string, flags ...string) {
	l.redeploy(func(d *deployment) {
		d.partitions = []int{8, 12, 16}[l.random.IntN(3)]
		d.awaitRestore = true
	})
	l.site.members = nil
	for len(l.site.members) < firstNodes {
		l.site.members = append(l.site.members, l.spareMachine())
	}
	for _, node := range l.site.without(founder) {
		l.issueCertificate(node)
	}
	l.start(l.site.members...)
	l.awaitStatus("a new cluster", func(r *report) bool { return r.Word == apitypes.Healthy && r.Nodes == firstNodes })

	command := append([]string{"restore", location}, flags...)
	for _, flag := range []string{"--paused", "--reset-time"} {
		if l.random.IntN(2) == 0 {
			command = append(command, flag)
		}
	}
	if l.interrupt(command...).code != cmd.ExitOK && !l.isRestored() {
		l.run(command...)
	}
	l.redeploy(func(d *deployment) { d.awaitRestore = false })
	// The feeds start new copies, from which the mirrors learn that the number of partitions has changed.
	for name := range l.endpoints {
		l.run("subscription", "resume", name)
	}
	l.heal()
	l.startArchive()
}

// isRestored reports whether the cluster has data and is open, as after a restore that was killed just before its exit.
func (l *life) isRestored() bool {
	r := l.awaitStatus("a cluster", func(*report) bool { return true })
	for _, state := range r.OpenStates {
		if state.Kind == "restore" {
			return false
		}
	}
	var count int
	_, err := fmt.Sscan(l.run("actors", "account", "--count").stdout, &count)
	l.must(err)
	return count > 0
}
