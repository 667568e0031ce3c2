package life

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
)

// This file has the actions that repair, import and erase data.

// undo takes back the payments of a period, while new ones arrive. The first attempt is interrupted.
func (l *life) undo() {
	since := time.Now()
	l.letWork(1)
	// The repair skips payments whose accounts change again. If it has to wait for a crashed node, that may be all of the workload's.
	l.alongside(transactionFeature, func(u *use) error {
		accounts := []string{u.key() + "payer", u.key() + "payee"}
		u.expectPayment("", accounts)
		return u.commit(app.Pay, u.job(accounts[1]))
	})
	var wide *effect
	l.alongside(forwardFeature, func(u *use) error {
		var accounts []string
		for n := range wideMax {
			accounts = append(accounts, u.key()+"."+strconv.Itoa(n))
		}
		err := remitBetween(u, accounts)
		wide = u.effects[0]
		return err
	})
	l.letWork(2)
	until := time.Now()
	l.letWork(1)
	command := l.archive.withKeys("actor", "undo", app.Accounts, "--method", app.Pay.Name(), "--method", app.Remit.Name(), "--yes",
		"-o", "json", "--since", since.Format(time.RFC3339Nano), "--until", until.Format(time.RFC3339Nano))
	l.interrupt(command...)
	var summary repairSummary
	l.await("the end of the repair", func() (err error) {
		summary, err = summaryOf(l.attempt(l.ctx, command...))
		return err
	})

	var selected []*operation
	l.ledger.each(func(o *operation) {
		pays := slices.Contains([]string{transactionFeature, localFeature, wideFeature, forwardFeature}, o.feature)
		if pays && o.began.Before(until.Add(clockMargin)) && !o.endedBefore(since.Add(-clockMargin)) {
			selected = append(selected, o)
			for _, e := range o.effects {
				e.lost = undoneTurn
			}
		}
	})
	l.finishWork()
	found := l.findAll()
	l.must(law("whole", l.ledger.whole(found)))
	undone := len(slices.DeleteFunc(selected, func(o *operation) bool { return found[o.effects[0].place].times > 0 }))
	if reported := summary.Transactions["undid"] + summary.Transactions["unchanged"]; undone != reported || undone == 0 {
		l.t.Fatalf("true: %d transactions are gone, and the repair reports %+v", undone, summary)
	}
	if found[wide.place].times > 0 {
		l.t.Fatalf("true: the repair has kept %s, although no account of that transaction has changed again", wide.place)
	}
}

// A repairSummary is the last line of a repair.
type repairSummary struct {
	Type                 string
	Actors, Transactions map[string]int
}

// summaryOf fails unless a repair has run to its end.
func summaryOf(o outcome) (summary repairSummary, err error) {
	lines := strings.Split(strings.TrimSpace(o.stdout), "\n")
	err = json.Unmarshal([]byte(lines[len(lines)-1]), &summary)
	if err != nil || summary.Type != "summary" || o.code > cmd.ExitFailed || summary.Actors["failed"]+summary.Transactions["failed"] > 0 {
		return summary, fmt.Errorf("%s", o)
	}
	return summary, nil
}

// findAll returns all effects in the cluster.
func (l *life) findAll() map[place]finding {
	found, err := findings(l.exportAll(app.Accounts, app.Profiles))
	l.must(law("whole", err))
	return found
}

// people returns the operations that have enrolled somebody who still exists, the oldest first.
func (l *life) people() (people []*operation) {
	l.alongside(personalFeature, enroll)
	l.alongside(personalFeature, enroll)
	l.ledger.each(func(o *operation) {
		if o.feature == personalFeature && !o.exposed && !o.ended.IsZero() && len(o.effects) > 0 && o.effects[0].least > 0 {
			people = append(people, o)
		}
	})
	return people
}

func (l *life) deleteActor(id actors.ActorID) {
	if o := l.try("actor", "delete", id.String(), "--yes"); o.code != cmd.ExitNotFound {
		l.must(o.err())
	}
}

// restoreActors brings one deleted profile back from a backup, and one from the archive.
func (l *life) restoreActors() {
	people := l.people()
	first, second := people[0].effects[0].actor, people[1].effects[0].actor
	backup := l.newBackup()
	moment := time.Now().Add(clockMargin)
	l.awaitRecoveryPoint(moment.Add(clockMargin))
	l.deleteActor(first)
	l.deleteActor(second)
	l.insist(l.archive.withKeys("actor", "restore", first.String(), "--from", backup, "--yes")...)
	l.insist(l.archive.withKeys("actor", "restore", second.String(), "--at", moment.Format(time.RFC3339Nano), "--yes")...)
}

// repairFollowers deletes four followers, creates three of them again, and repairs each with other flags.
// All must end with their subscriptions and watches.
func (l *life) repairFollowers() {
	const first = follower(busyTopics * followersPerTopic)
	name := func(n follower) string { return peerID((first + n).key()).String() }
	moment := time.Now().Add(clockMargin)
	l.awaitRecoveryPoint(moment.Add(clockMargin))
	l.inParallel("deletion", 4, func(u *use, n int) error {
		f := first + follower(n)
		if _, err := u.call(app.Retire, f.key(), u.job()); err != nil || n == 3 {
			return err
		}
		return setUp(u, f)
	})
	at := moment.Format(time.RFC3339Nano)
	undo := []string{"actor", "undo", app.Peers, "--method", app.Retire.Name(), "--since", at, "--until", "now"}
	for _, command := range [][]string{
		{"actor", "restore", name(0), "--at", at},
		{"actor", "restore", app.Peers, "--at", at, "--only", name(1), "--split-transactions"},
		slices.Concat(undo, []string{"--only", name(2), "--overwrite"}),
		slices.Concat(undo, []string{"--except", name(0), "--except", name(1), "--except", name(2)}),
	} {
		command = l.archive.withKeys(append(command, "-o", "json")...)
		planned, err := summaryOf(l.run(append(command, "--dry-run")...))
		l.must(err)
		done, err := summaryOf(l.run(append(command, "--yes")...))
		l.must(err)
		if !maps.Equal(planned.Actors, done.Actors) || done.Actors["replaced"]+done.Actors["created"] != 1 {
			l.t.Fatalf("true: %q reports %v for one actor, and its dry run %v", command, done.Actors, planned.Actors)
		}
	}
}

// restoreKind sets all accounts back to a moment of the workload, which stops first, as the manual says.
func (l *life) restoreKind() {
	moment := time.Now()
	l.letWork(2)
	l.finishWork()
	l.run(l.archive.withKeys("actor", "restore", app.Accounts, "--at", moment.Format(time.RFC3339Nano), "--delete-new", "--yes")...)
	l.ledger.each(func(o *operation) {
		if o.endedBefore(moment.Add(-clockMargin)) {
			return
		}
		for _, e := range o.effects {
			if e.actor.Kind != app.Accounts {
				continue
			}
			o.torn = effectsNotUndone
			e.lost = afterTheCopy
			if o.began.After(moment.Add(clockMargin)) {
				e.most = 0
			}
		}
	})
}

// importRows kills an import, and resumes it.
func (l *life) importRows() {
	const rows = 1000
	l.alongside("import", func(u *use) error {
		file := l.site.path("rows-" + u.id + ".csv")
		text := "account,id,amount\n"
		for n := range rows {
			account := u.account()
			step := ".row" + strconv.Itoa(n)
			u.expect(account, step+"/deposit", u.amount)
			text += fmt.Sprintf("%s,%s,%d\n", account, u.id+step, u.amount)
		}
		l.must(os.WriteFile(file, []byte(text), 0o600))
		command := []string{"import", file, app.Accounts, app.Deposit.Name(), "--key", "account", "--concurrency", "8"}
		l.interrupt(command...)
		l.run(command...)
		u.acknowledge()
		return errors.Join(os.Remove(file), os.RemoveAll(file+".import"))
	})
}

// importExport deletes two profiles, and loads them from an export.
func (l *life) importExport() {
	people := l.people()[:2]
	file := l.site.path("profiles.jsonl")
	exported := l.insist("export", app.Profiles, "--quiet").stdout
	var text string
	for _, o := range people {
		id := o.effects[0].actor
		for line := range strings.Lines(exported) {
			if strings.Contains(line, `"key":"`+id.Key+`"`) {
				text += line
			}
		}
		l.deleteActor(id)
	}
	l.must(os.WriteFile(file, []byte(text), 0o600))
	l.insist("import", file)
	l.must(errors.Join(os.Remove(file), os.RemoveAll(file+".import")))
}

// erase erases the person who has been through the most actions, the newest one, and a room with members.
func (l *life) erase() {
	people := l.people()
	for _, o := range []*operation{people[0], people[len(people)-1]} {
		secret := secretOf(o.id)
		profile := o.effects[0]
		if files, _ := l.filesWith(secret); len(files) == 0 {
			l.t.Fatalf("the search does not find %s before its erasure", secret)
		}
		l.run("actor", "erase", profile.actor.String(), "--yes", "--no-wait")
		l.run("actor", "erase", app.Passports+"/"+profile.actor.Key, "--yes", "--no-wait")
		l.run("actor", "erase", app.Onboarding.Kind()+"/"+profile.actor.Key, "--descendants", "--yes", "--no-wait")
		l.ledger.change(func() { profile.least, profile.most = 0, 0 })
		l.secrets = append(l.secrets, secret)
	}
	l.run("actor", "erase", app.Rooms+"/0", "--yes", "--no-wait")
	l.run("erasures", "--wait")
	if files, _ := l.filesWith(l.secrets...); len(files) > 0 {
		left := slices.DeleteFunc(slices.Clone(l.secrets), func(secret string) bool {
			files, _ := l.filesWith(secret)
			return len(files) == 0
		})
		l.t.Fatalf("erased: the erasure is reported as complete, but %q are in %q", left, files)
	}
}
