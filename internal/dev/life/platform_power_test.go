package life

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/life/app"
)

const (
	// Each file system must see this many cuts and acknowledged writes.
	powerCutsMin   = 15
	powerWritesMin = 25_000
	// These are the least numbers of writes before a cut under load, and before a backup.
	powerRoundWrites  = 3700
	powerBackupWrites = 500
	// powerCallers are many, so that writes share syncs.
	powerCallers = 48
)

// TestPlatformPowerLoss cuts the power of a guest that runs a single node.
func TestPlatformPowerLoss(t *testing.T) {
	p := newPlatform(t, "qemu-system-x86_64", "qemu-img", "mkfs.ext4", "mkfs.xfs")
	p.guestTool("tools/boot/vmlinuz-*")
	seed := drawSeed(t)
	t.Logf("repeat these cuts with: internal/dev/life/platforms/run PowerLoss -life.seed=%d", seed)
	t.Run("control", func(t *testing.T) { newPowerMachine(t, p, "ext4", seed).loseWritesWithoutBarriers() })
	var total powerCounts
	for i, fileSystem := range []string{"ext4", "xfs"} {
		t.Run(fileSystem, func(t *testing.T) {
			m := newPowerMachine(t, p, fileSystem, seed+uint64(i))
			m.counts = &total
			m.surviveCuts()
		})
	}
	t.Logf("covered: %d cuts (%d during a start, %d during a backup), %d acknowledged writes (%d large), %d restores",
		total.cuts, total.duringStart, total.duringBackup, total.writes, total.largeWrites, total.restores)
}

type powerCounts struct{ cuts, duringStart, duringBackup, writes, largeWrites, restores int }

// A powerMachine is a guest whose disk has a volatile write cache.
//
// Each boot writes to a new qcow2 layer. qemu keeps the layer's tables in memory until the guest flushes, so a cut loses the blocks
// that were first written after the last flush. Later writes to a block of the same layer survive.
type powerMachine struct {
	*guest
	fileSystem, mountOptions string
	random                   *rand.Rand
	counts                   *powerCounts
	// load is set while callers run.
	load *load
}

func newPowerMachine(t *testing.T, parent *platform, fileSystem string, seed uint64) *powerMachine {
	p := &platform{t: t, ctx: t.Context(), dir: parent.path(t.Name()), program: parent.program, ledger: &ledger{}}
	p.must(os.MkdirAll(p.dir, 0o700))
	p.tool("truncate", "-s", "4G", "disk0")
	p.tool("mkfs."+fileSystem, "-q", "disk0")
	return &powerMachine{
		guest: p.newGuest(guestAgent, p.program), fileSystem: fileSystem, mountOptions: "rw",
		random: rand.New(rand.NewPCG(seed, 0)), counts: &powerCounts{},
	}
}

func (m *powerMachine) surviveCuts() {
	before := *m.counts
	m.powerOn()
	m.logVersions()
	for range 2 {
		m.cutDuringStart()
	}
	// The backups come first, because restores of little data are cheap.
	m.cutBackups("directory", "monday", "monday.partial*/*.rows")
	m.cutBackups("archive", "monday.tar", "monday.tar.partial*.tar")
	m.cutScheduledBackups()
	for round := range 6 {
		m.startAndCheck()
		if round == 1 {
			m.run("backup", "schedule", "delete", "--yes", "--timeout", "5m")
		}
		m.write(powerRoundWrites)
		m.cut("under load")
		if round%3 == 0 {
			m.cutDuringStart()
		}
	}
	m.startAndCheck()
	m.shell("ls /mnt/data/store/*.val") // the large values have reached the value log

	m.ledger.each(func(o *operation) {
		if !o.acknowledged.IsZero() && o.effects[0].actor.Kind == app.Profiles {
			m.counts.largeWrites++
		}
	})
	if n := m.counts; n.cuts-before.cuts < powerCutsMin || n.writes-before.writes < powerWritesMin ||
		n.duringStart == before.duringStart || n.duringBackup == before.duringBackup || n.largeWrites == before.largeWrites {
		m.t.Errorf("the story covered too little: the counts went from %+v to %+v", before, *n)
	}
}

// loseWritesWithoutBarriers shows that a cut loses what the guest has not flushed, and that the check notices it.
func (m *powerMachine) loseWritesWithoutBarriers() {
	m.powerOn()
	m.startAndCheck()
	m.write(100)
	m.mountOptions = "barrier=0"
	m.cut("with barriers")

	unprotected := time.Now()
	m.startAndCheck()
	m.write(100)
	m.mountOptions = "rw"
	m.cut("without barriers")

	m.start()
	m.awaitReady()
	tables := m.exportAll()
	found, err := findings(tables)
	m.must(err)
	lost := 0
	m.ledger.each(func(o *operation) {
		if e := o.effects[0]; !o.acknowledged.IsZero() && found[e.place].times == 0 {
			lost++
			if o.began.Before(unprotected) {
				m.t.Errorf("%s is lost, but was written with barriers", e.place)
			}
		}
	})
	if lost == 0 || m.compare(tables) == nil {
		m.t.Fatalf("the check passes without barriers, so the cuts prove nothing; %d writes are lost", lost)
	}
	m.t.Logf("as expected, %d acknowledged writes were lost without barriers", lost)
}

// powerOn boots the guest and mounts its disk. The node does not start yet.
func (m *powerMachine) powerOn() {
	below := fmt.Sprint("disk", m.boots)
	format := "qcow2"
	if m.boots == 0 {
		format = "raw"
	}
	layer := m.path(fmt.Sprint("disk", m.boots+1))
	// qemu also writes its tables when it adds one, so they all exist from the start. They have a bit for each block of 4 KiB.
	m.tool("qemu-img", "create", "-f", "qcow2", "-o", "cluster_size=128k,extended_l2=on,preallocation=metadata",
		"-b", below, "-F", format, layer)
	m.boot("file=" + layer + ",format=qcow2,l2-cache-size=16M,cache-clean-interval=0")
	m.shell("mount -t %s -o %s /dev/vda /mnt", m.fileSystem, m.mountOptions)
}

// cut cuts the power, stops the callers, and powers on again. It returns a time after the cut.
func (m *powerMachine) cut(when string) time.Time {
	m.cutPower()
	at := time.Now()
	m.stopLoad()
	m.counts.cuts++
	m.t.Logf("%s: cut %d, %s, after %d writes", at.Format(clockFormat), m.counts.cuts, when, m.counts.writes)
	m.powerOn()
	return at
}

// nodeLine starts the node in the background. Its budget is small, so that the store flushes and compacts often.
func (m *powerMachine) nodeLine() string {
	return fmt.Sprintf("{ ringmaster node --data-dir /mnt/data --name n1 --expect 1 --partitions 4 --memory 256MiB --call-timeout 1m "+
		"--insecure --listen 0.0.0.0:%d --peer-listen 0.0.0.0:%d --advertise 127.0.0.1 || :; poweroff -nf; } >/dev/console 2>&1 &",
		m.port, m.port+guestPeerPort)
}

func (m *powerMachine) start() { m.shell("%s", m.nodeLine()) }

// awaitReady asks from inside the guest, so that the test fails at once if the node ends.
func (m *powerMachine) awaitReady() {
	m.t.Helper()
	m.shell("until wget -q -O /dev/null http://%s/readyz 2>/dev/null; do sleep 0.3; done", m.address)
}

func (m *powerMachine) startAndCheck() {
	m.t.Helper()
	m.start()
	m.awaitReady()
	m.check()
}

// write starts callers, who go on until the next cut, and waits for a random number of writes.
func (m *powerMachine) write(least int64) {
	m.load = m.startLoad(loadSettings{callers: powerCallers})
	m.load.awaitWrites(least + m.random.Int64N(200))
}

func (m *powerMachine) stopLoad() {
	if m.load != nil {
		_ = m.load.stop() // a cut fails the calls in flight
		m.counts.writes += int(m.load.acknowledged.Load())
		m.load = nil
	}
}

// cutDuringStart cuts the power after the first few flushes of a starting node. They create or recover its store and its groups.
func (m *powerMachine) cutDuringStart() {
	const readFlushes = "read -r stat </sys/block/vda/stat; set -- $stat; flushes=${16}"
	flushes := 1 + m.random.IntN(32)
	console := m.console()
	m.shell("%s; goal=$((flushes + %d)); %s until [ $flushes -ge $goal ]; do usleep 1000; %[1]s; done", readFlushes, flushes, m.nodeLine())
	m.cut(fmt.Sprintf("%d flushes into a start", flushes))
	log, err := os.ReadFile(console)
	m.must(err)
	if !strings.Contains(string(log), "is ready after") {
		m.counts.duringStart++
	}
}
