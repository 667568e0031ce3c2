package chaos

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/client/member"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// This file has the data that format 5 added: topics, watches, members and samples.

// relationsLevel is the feature level of that data.
const relationsLevel = 5

// format5 is a cluster of the life test's application.
type format5 struct {
	*operating
	// members has the member of each hall.
	members map[string]*member.Member
}

// upgradeFormat5 lets each program continue the relations that the other has begun, and read its samples.
func upgradeFormat5(t *testing.T, release testkit.Release, level uint32) {
	const folder = "internal/dev/life/app"
	older := release.Build(t, folder+"/program", folder)
	newer := testkit.Build(t, folder+"/program")
	cfg := ProcessConfig{Program: older, Nodes: 3, Partitions: upgradePartitions}
	u := &format5{operating: startOperating(t, cfg), members: map[string]*member.Member{}}
	u.level = level
	u.startArchive()
	testkit.Execute(t, u.dir, older, "backup", "keygen", "key")
	for _, key := range []string{"mixed", "upgraded", "finalized"} {
		u.begin(key)
	}
	u.saveSamples("older.age")
	u.must("account/kept/Deposit", `{"id":"kept","amount":1}`, &struct{}{})
	olderName := u.run("releases", "-o", "name")
	u.run("backup", "create", "older.tar")

	u.restart(newer, "n1")
	u.finish("mixed")
	u.saveSamples("mixed.age")
	u.restart(newer, "n2", "n3")
	u.finish("upgraded")
	u.begin("rolled-back")
	u.restart(older, u.p.Nodes()...)
	u.finish("rolled-back")
	u.restart(newer, u.p.Nodes()...)
	u.state("n1", "not-finalized")
	u.finalize()
	u.finish("finalized")
	u.checkKeptInputs(olderName)
	for _, file := range []string{"older.age", "mixed.age"} {
		u.wantSameTurns(testkit.Execute(t, u.dir, newer, "rehearse", "--replay", file, "--identity-file", "key"))
	}

	// The application's schedule would create an actor, and a restore needs an empty cluster.
	empty := ProcessConfig{Program: newer, Nodes: 3, Partitions: 5, Flags: []string{"--await-restore"}}
	restored := &format5{operating: startOperating(t, empty)}
	restored.calls.Add(u.calls.Load()) // further calls need unused keys
	restored.run("restore", filepath.Join(u.dir, "older.tar"))
	restored.finishRelations("upgraded")
	restored.awaitMembers("upgraded", u.members["upgraded"].ID())
}

// beginRelations gives a peer a subscription with a lag, and a watch.
func (u *format5) beginRelations(key string) {
	u.t.Helper()
	u.must("peer/"+key+"/Follow", fmt.Sprintf(`{"id":"1","text":%q}`, key), &struct{}{})
	u.supervise(key)
	u.publish(key, "handled")
	u.awaitOnce(key, "Heard", "handled")
	u.must("peer/"+key+"/Break", `{"amount":3600000}`, &struct{}{})
	u.publish(key, "failing")
	u.publish(key, "stored")
}

// supervise makes a peer start and watch a child, or renew that watch.
func (u *format5) supervise(key string) {
	u.t.Helper()
	u.must("peer/"+key+"/Supervise", fmt.Sprintf(`{"id":"1","accounts":["%s-child"]}`, key), &struct{}{})
}

// begin begins the relations of a peer. The hall of the same key gets a member.
func (u *format5) begin(key string) {
	u.t.Helper()
	u.beginRelations(key)
	m, err := member.Join(u.ctx, member.Config{Nodes: u.p.Addresses()}, app.MoveIn, key, &pb.Job{})
	u.require(err)
	u.t.Cleanup(func() { m.Leave(u.ctx) })
	u.members[key] = m
}

// finish checks and ends what begin has started.
func (u *format5) finish(key string) {
	u.t.Helper()
	u.finishRelations(key)
	m := u.members[key]
	u.require(m.WhileConnected(u.ctx, func(context.Context) error { return nil }))
	u.awaitMembers(key, m.ID())
	u.require(m.Leave(u.ctx))
	u.awaitMembers(key)
}

func (u *format5) finishRelations(key string) {
	u.t.Helper()
	u.must("peer/"+key+"/Break", `{}`, &struct{}{})
	u.run("failing", "retry", "--all", "peer/"+key)
	u.publish(key, "new")
	for _, id := range []string{"new", "stored", "failing", "handled"} {
		u.awaitOnce(key, "Heard", id)
	}
	if notices := u.times(key, "Watches", key+"-child"); notices != 0 {
		u.t.Errorf("peer/%s has %d notices about a living child", key, notices)
	}
	u.must("peer/"+key+"-child/Retire", `{}`, &struct{}{})
	u.awaitOnce(key, "Watches", key+"-child")
}

func (u *format5) publish(topic, id string) {
	u.t.Helper()
	u.must("peer/publisher/Publish", fmt.Sprintf(`{"id":%q,"text":%q}`, id, topic), &struct{}{})
}

// times returns how often a peer has handled a message or a notice.
func (u *format5) times(key, query, id string) int64 {
	u.t.Helper()
	var entry struct {
		Times int64 `json:",string"`
	}
	u.must("peer/"+key+"/"+query, fmt.Sprintf(`{"id":%q}`, id), &entry)
	return entry.Times
}

func (u *format5) awaitOnce(key, query, id string) {
	u.t.Helper()
	u.wait(fmt.Sprintf("%s at peer/%s", id, key), func() bool { return u.times(key, query, id) > 0 })
	if times := u.times(key, query, id); times != 1 {
		u.t.Errorf("peer/%s has handled %s %d times", key, id, times)
	}
}

func (u *format5) awaitMembers(hall string, ids ...string) {
	u.t.Helper()
	u.wait(fmt.Sprintf("the members %q of hall/%s", ids, hall), func() bool {
		var tenants struct {
			Accounts []string
			Text     string
		}
		u.must("hall/"+hall+"/Tenants", `{}`, &tenants)
		if tenants.Text != "" {
			u.t.Fatalf("in hall/%s, %s", hall, tenants.Text)
		}
		return slices.Equal(tenants.Accounts, ids)
	})
}

// saveSamples rehearses on the turns of a schedule.
func (u *format5) saveSamples(file string) {
	u.t.Helper()
	u.wantSameTurns(u.run("rehearse", "--live", "--kind", "clock", "--share", "1", "--limit", "2",
		"--save", file, "--recipients-file", "key.pub"))
}

func (u *format5) wantSameTurns(report string) {
	u.t.Helper()
	if !strings.Contains(report, "2 in 1 method: 0 different, 0 not comparable") {
		u.t.Errorf("the rehearsal reports:\n%s", report)
	}
}

// checkKeptInputs runs the archived turns of a release again.
func (u *format5) checkKeptInputs(release string) {
	u.t.Helper()
	text, _ := exec.CommandContext(u.ctx, u.p.cfg.Program, "actor", "undo", "account", "--release", release, "--if-different",
		"--dry-run", "--addr", u.p.Addresses()[0], "--timeout", "2m").CombinedOutput() // it fails if there is nothing to undo
	if !strings.Contains(string(text), "would store the same data") {
		u.t.Errorf("the kept inputs of the release %s give:\n%s", release, text)
	}
}
