package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// This file has the data that format 6 added: reconciled relations, renewed watches, subscribers that back off, erasures
// that name their sender, sole answers, and the declarations in backups. The load of upgradeCluster has its local sends.

// reconciliationLevel is the feature level of that data.
const reconciliationLevel = 6

// crowdSize exceeds the window of a stream. Only then do failing subscribers back off.
const crowdSize = 1100

// format6 is a cluster of the life test's application, which the release has restored from a backup.
type format6 struct {
	format5
	// crowd has the keys of failing subscribers, which share a partition.
	crowd []string
}

// upgradeFormat6 lets each program continue what the other has stored.
func upgradeFormat6(t *testing.T, older, newer string, level uint32) {
	u := restoreWithRelations(t, older, "mixed", "rolled-back", "finalized")
	u.level = level
	u.failCrowd()
	var file string
	u.wait("reconciled relations, and subscribers that back off", func() bool {
		file = filepath.Join(t.TempDir(), "older.tar")
		u.run("backup", "create", file)
		reconciled, backsOff := u.readBackup(file)
		return reconciled && backsOff
	})
	testkit.Execute(t, u.dir, newer, "rehearse", file, "--seeds", "0")
	repeatDeposit := u.deposit("older")
	u.eraseSender("older")

	u.restart(newer, "n1")
	u.finishRelations("mixed")
	u.restart(newer, "n2", "n3")
	repeatDeposit()
	u.run("erasures", "--wait")
	repeatDeposit = u.deposit("newer")
	u.eraseSender("newer")
	u.restart(older, u.p.Nodes()...)
	repeatDeposit()
	u.run("erasures", "--wait")
	u.finishRelations("rolled-back")
	u.restart(newer, u.p.Nodes()...)
	u.state("n1", "not-finalized")
	u.finalize()
	u.finishRelations("finalized")
	u.finishCrowd()
}

// restoreWithRelations returns a restored cluster, in which some peers have a failing subscription and a renewed watch.
func restoreWithRelations(t *testing.T, program string, keys ...string) *format6 {
	single := ProcessConfig{Program: program, Nodes: 1, Replicas: 1, Partitions: upgradePartitions}
	source := &format5{operating: startOperating(t, single)}
	for _, key := range keys {
		source.beginRelations(key)
	}
	source.run("backup", "create", "source.tar")
	source.require(source.p.Close())

	empty := ProcessConfig{Program: program, Nodes: 3, Partitions: upgradePartitions, Flags: []string{"--await-restore"}}
	u := &format6{format5: format5{operating: startOperating(t, empty)}}
	u.calls.Add(source.calls.Load()) // further calls need unused keys
	u.run("restore", filepath.Join(source.dir, "source.tar"))
	for _, key := range keys {
		u.supervise(key)
	}
	return u
}

// readBackup reports whether a group has reconciled its relations, and whether a subscriber backs off.
func (u *format6) readBackup(file string) (reconciled, backsOff bool) {
	u.t.Helper()
	r, err := backup.Open(file)
	u.require(err)
	defer r.Close()
	for partition := range uint64(upgradePartitions) {
		u.require(r.Chunks(partition+1, func(c *messages.BackupChunk) error {
			reconciled = reconciled || c.GetApplied().GetReconciled() > 0
			backsOff = backsOff || slices.ContainsFunc(c.GetRows(), hasBackoff)
			return nil
		}))
	}
	return reconciled, backsOff
}

func hasBackoff(row *messages.Row) bool {
	block := &messages.TopicBlock{}
	return bytes.Contains(row.GetKey(), []byte(protocol.SubscribersBucket)) && proto.Unmarshal(row.GetValue(), block) == nil &&
		slices.ContainsFunc(block.GetSubscribers(), (*messages.TopicSubscriber).GetBacksOff)
}

// failCrowd publishes a message that all subscribers of a topic fail to handle.
func (u *format6) failCrowd() {
	u.t.Helper()
	for i := 0; len(u.crowd) < crowdSize; i++ {
		if key := fmt.Sprint("crowd", i); ring.Partition("peer", key, upgradePartitions) == 1 {
			u.crowd = append(u.crowd, key)
		}
	}
	u.callCrowd("Follow", `{"id":"1","text":"crowd"}`)
	u.callCrowd("Break", `{"amount":3600000}`)
	u.publish("crowd", "failing")
}

func (u *format6) finishCrowd() {
	u.t.Helper()
	u.callCrowd("Break", `{}`)
	u.run("failing", "retry", "--all", "peer")
	for _, key := range u.crowd {
		u.awaitOnce(key, "Heard", "failing")
	}
}

func (u *format6) callCrowd(method, body string) {
	u.t.Helper()
	for keys := range slices.Chunk(u.crowd, 32) {
		var callers sync.WaitGroup
		errs := make([]error, len(keys))
		for i, key := range keys {
			callers.Go(func() { errs[i] = u.call("peer/"+key+"/"+method, body, &struct{}{}) })
		}
		callers.Wait()
		u.require(errors.Join(errs...))
	}
}

// deposit makes a call whose session has one answer. The returned function repeats it, and checks that it ran once.
func (u *format6) deposit(key string) (repeat func()) {
	u.t.Helper()
	path, body := "account/"+key+"/Deposit", `{"id":"1","amount":1}`
	number := u.calls.Add(1)
	u.require(u.callAs(number, path, body, &struct{}{}))
	return func() {
		u.t.Helper()
		u.require(u.callAs(number, path, body, &struct{}{}))
		var entry struct {
			Times int64 `json:",string"`
		}
		u.must("account/"+key+"/Lookup", `{"id":"1/deposit"}`, &entry)
		if entry.Times != 1 {
			u.t.Errorf("the repeated deposit to account/%s ran %d times", key, entry.Times)
		}
	}
}

// eraseSender starts the erasure of an actor that has made a send.
func (u *format6) eraseSender(key string) {
	u.t.Helper()
	u.supervise("erased-" + key)
	u.run("actor", "erase", "peer/erased-"+key, "--yes", "--no-wait")
}
