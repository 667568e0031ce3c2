package life

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/internal/backups"
)

// This file cuts the power while a guest writes backups to its own disk.

// cutBackups interrupts a backup once files match a pattern. It then repeats the command, and cuts the power as soon as that succeeds.
func (m *powerMachine) cutBackups(dir, name, pattern string) {
	create := fmt.Sprintf("ringmaster backup create /mnt/%s/%s --addr %s", dir, name, m.address)
	m.startAndCheck()
	m.write(powerBackupWrites)
	began := time.Now()
	m.shell("{ %s || poweroff -nf; } >/dev/console 2>&1 & %s", create, powerAwaitFiles(dir+"/"+pattern, dir+"/"+name))
	cut := m.cut("during a backup")
	complete := m.fetchBackups(dir)
	m.checkInterrupted(complete, began, cut)

	m.startAndCheck()
	if len(complete) > 0 {
		m.shell("ringmaster backup delete /mnt/%s/%s --yes", dir, name)
	}
	m.write(powerBackupWrites)
	// The syncs of other writes would hide a sync that the backup lacks.
	m.stopLoad()
	began = time.Now()
	m.shell("%s", create)
	cut = m.cut("after a backup")
	if complete := m.fetchBackups(dir); len(complete) != 1 {
		m.t.Fatalf("the backup %s was reported complete, but the complete backups are %q", name, complete)
	}
	m.checkRestore(began, cut, dir+"/"+name)
}

// cutScheduledBackups interrupts a schedule's first backup. It then cuts the power under load, after a backup and some archived writes.
func (m *powerMachine) cutScheduledBackups() {
	const dir = "scheduled"
	m.startAndCheck()
	m.write(powerBackupWrites)
	began := time.Now()
	m.run("backup", "schedule", "set", "/mnt/"+dir, "--every", "24h", "--log-every", "1s", "--timeout", "5m")
	m.shell("%s", powerAwaitFiles(dir+"/*/*.rows", dir+"/*/manifest.json"))
	cut := m.cut("during a scheduled backup")
	m.checkInterrupted(m.fetchBackups(dir), began, cut)

	m.startAndCheck()
	m.write(powerBackupWrites)
	began = time.Now()
	m.run("backup", "schedule", "run", "--timeout", "5m")
	ended := time.Now()
	reported := m.schedule().LastGood.Name
	m.load.awaitWrites(200)
	archived := time.Now()
	seconds, err := strconv.ParseInt(m.shell("date +%%s"), 10, 64)
	m.must(err)
	m.await("the archive", func() error {
		// The guest's clock differs from ours, and date rounds down.
		if point := m.schedule().Archive.RecoveryPoint; point.Unix() <= seconds {
			return fmt.Errorf("its recovery point is %v", point)
		}
		return nil
	})
	cut = m.cut("with an archive")
	if complete := m.fetchBackups(dir); !slices.Contains(complete, dir+"/"+reported) {
		m.t.Fatalf("the backup %s was reported complete, but the complete backups are %q", reported, complete)
	}
	m.checkRestore(began, ended, dir+"/"+reported)
	m.checkRestore(archived, cut, dir, "--at", "latest")
}

// powerAwaitFiles returns commands that wait until a file on the guest's disk matches either pattern.
func powerAwaitFiles(one, other string) string {
	return fmt.Sprintf(`while usleep 10000; do for file in /mnt/%s /mnt/%s; do [ ! -e "$file" ] || exit 0; done; done`, one, other)
}

type powerSchedule struct {
	LastGood struct{ Name string } `json:"last_good"`
	Archive  struct {
		RecoveryPoint time.Time `json:"recovery_point"`
	}
}

func (m *powerMachine) schedule() (s powerSchedule) {
	m.must(m.attempt("backup", "schedule", "show", "-o", "json", "--timeout", "1m").decode(&s))
	return s
}

// fetchBackups copies a directory from the guest's disk to this machine. It verifies and returns the backups that look complete.
func (m *powerMachine) fetchBackups(dir string) (complete []string) {
	m.shell("mkdir -p /mnt/%s; tar -cf /tmp/backups.tar -C /mnt %[1]s; httpd -p %d -h /tmp", dir, m.port+guestFilesPort)
	m.must(os.RemoveAll(m.path(dir)))
	m.tool(m.guestTool("tools/bin/busybox"), "wget", "-Y", "off", "-O", "backups.tar", "http://"+m.loopback(guestFilesPort)+"/backups.tar")
	m.tool("tar", "-xf", "backups.tar")
	var list struct{ Backups []backups.Entry }
	m.must(m.attempt("backup", "list", dir, "-o", "json").decode(&list))
	for _, b := range list.Backups {
		switch b.State {
		case backups.Complete:
			m.run("backup", "verify", b.Location)
			complete = append(complete, b.Location)
		case backups.Incomplete:
			if m.attempt("backup", "verify", b.Location).err() == nil {
				m.t.Errorf("the incomplete backup %s passes 'backup verify'", b.Location)
			}
		case backups.Partial, backups.Damaged:
			m.t.Errorf("the backup %s is %s: %s", b.Location, b.State, b.Problem)
		}
	}
	return complete
}

// checkInterrupted counts a cut that has interrupted a backup. If the backup was faster, it must restore.
func (m *powerMachine) checkInterrupted(complete []string, began, cut time.Time) {
	if len(complete) == 0 {
		m.counts.duringBackup++
	}
	for _, location := range complete {
		m.checkRestore(began, cut, location)
	}
}

// checkRestore restores into a node on this machine, which must then have the state of a moment between two times.
func (m *powerMachine) checkRestore(kept, gone time.Time, source ...string) {
	m.t.Helper()
	p := *m.platform
	p.address = m.loopback(guestSparePort)
	p.ledger = powerCopyLedger(m.ledger)
	ctx, stop := context.WithCancel(m.ctx)
	node := exec.CommandContext(ctx, m.program, "node", "--in-memory", "--partitions", "4", "--await-restore",
		"--port", strconv.Itoa(m.port+guestSparePort))
	node.Dir = m.dir
	defer node.Wait()
	defer stop()
	m.must(node.Start())
	p.run("probe", "ready", "--wait", "5m")
	p.run(append([]string{"restore"}, source...)...)
	p.ledger.goBack(kept, gone)
	p.check()
	m.counts.restores++
}

// powerCopyLedger returns a ledger that can go back in time without the original.
func powerCopyLedger(original *ledger) *ledger {
	copied := &ledger{}
	original.each(func(o *operation) {
		twin := *o
		twin.effects = nil
		for _, e := range o.effects {
			twin.effects = append(twin.effects, new(*e))
		}
		copied.operations = append(copied.operations, &twin)
	})
	return copied
}
