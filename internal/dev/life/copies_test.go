package life

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
	"github.com/ringmaster/ringmaster/messages"
)

// This file reads a cluster's data in every way, and checks the law "copies agree".

// copiedKinds have no turns once the workload has ended. Each has a change feed.
var copiedKinds = []string{app.Accounts, app.Profiles, app.Visits}

// checkBackup is the directory of the newest check's backup.
const checkBackup = "check"

// A rowKey names an actor's state, or with a bucket one of its entries.
type rowKey struct{ actor, bucket, entry string }

// A table has the values of one kind, as canonical JSON.
type table map[rowKey]string

// canonical sorts the fields of a flat JSON object, and drops those with a zero value.
func canonical(text []byte) string {
	var fields map[string]any
	if err := json.Unmarshal(text, &fields); err != nil {
		return string(text)
	}
	maps.DeleteFunc(fields, func(_ string, value any) bool { return value == "0" || value == "" })
	text, _ = json.Marshal(fields)
	return string(text)
}

func canonicalOf(m proto.Message) string {
	text, _ := protojson.Marshal(m)
	return canonical(text)
}

// states returns the table without the entries of buckets.
func (t table) states() table {
	states := maps.Clone(t)
	maps.DeleteFunc(states, func(key rowKey, _ string) bool { return key.bucket != "" })
	return states
}

// compare checks that a copy has the same rows.
func (t table) compare(name string, copied table) error {
	var problems []error
	for key, want := range t {
		if got := copied[key]; got != want {
			problems = append(problems, fmt.Errorf("%s has %.100q for %v, but an export has %.100q", name, got, key, want))
		}
	}
	for key, got := range copied {
		if _, found := t[key]; !found {
			problems = append(problems, fmt.Errorf("%s has %.100q for %v, which an export lacks", name, got, key))
		}
	}
	return summarize(problems)
}

// export reads a kind from the cluster, or from the source that the flags name.
func (l *life) export(kind string, flags ...string) (table, error) {
	return tableOf(l.attempt(l.ctx, slices.Concat([]string{"export", kind, "--quiet"}, flags)...))
}

// tableOf reads the output of an export.
func tableOf(o outcome) (table, error) {
	if err := o.err(); err != nil {
		return nil, err
	}
	rows := table{}
	for text := range strings.Lines(o.stdout) {
		var line struct {
			Key, Bucket, Entry string
			State, Value       json.RawMessage
		}
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			return nil, err
		}
		rows[rowKey{line.Key, line.Bucket, line.Entry}] = canonical(append(line.State, line.Value...))
	}
	return rows, nil
}

// findings returns the effects in some tables. It fails if a balance is not the sum of its entries.
func findings(tables map[string]table) (map[place]finding, error) {
	found := map[place]finding{}
	excess := map[string]int64{}
	var problems []error
	for key, value := range tables[app.Accounts] {
		if key.bucket == "" {
			account := &pb.Account{}
			problems = append(problems, protojson.Unmarshal([]byte(value), account))
			excess[key.actor] += account.Balance
			continue
		}
		entry := &pb.Entry{}
		problems = append(problems, protojson.Unmarshal([]byte(value), entry))
		excess[key.actor] -= entry.Amount
		found[place{actors.ActorID{Kind: app.Accounts, Key: key.actor}, key.entry}] = finding{entry.Times, entry.Amount}
	}
	for key, value := range tables[app.Profiles].states() {
		note := &pb.Note{}
		problems = append(problems, protojson.Unmarshal([]byte(value), note))
		found[place{actors.ActorID{Kind: app.Profiles, Key: key.actor}, note.Text}] = finding{times: 1}
	}
	for key := range tables[app.Visits] {
		problems = append(problems, fmt.Errorf("the visit %s has not expired", key.actor))
	}
	for account, amount := range excess {
		if amount != 0 {
			problems = append(problems, fmt.Errorf("the balance of %s exceeds the sum of its entries by %d", account, amount))
		}
	}
	return found, summarize(slices.DeleteFunc(problems, func(err error) bool { return err == nil }))
}

// findMessages adds the messages that peers have handled.
func (l *life) findMessages(found map[place]finding) {
	for key, value := range l.exportAll(app.Peers)[app.Peers] {
		if key.bucket == app.HeardBucket {
			entry := &pb.Entry{}
			l.must(protojson.Unmarshal([]byte(value), entry))
			found[place{peerID(key.actor), key.entry}] = finding{times: entry.Times}
		}
	}
}

// checkCopies compares every other view of the data with the exports.
func (l *life) checkCopies(c actors.Directory, exports map[string]table) {
	exported := time.Now()
	backup := l.site.path(checkBackup)
	l.must(os.RemoveAll(backup))
	l.run("backup", "create", backup, "--verify")
	l.awaitRecoveryPoint(exported)
	for kind, want := range exports {
		l.await("copies agree: the mirror of "+kind, func() error { return want.compare("the mirror", l.mirrors[kind].copy()) })
		copied, err := l.export(kind, "--backup", backup)
		l.must(err)
		l.must(want.compare("copies agree: a new backup", copied))
		copied, err = l.export(kind, l.archive.withKeys("--backup", l.archive.location, "--at", "latest")...)
		l.must(err)
		l.must(want.compare("copies agree: the archive", copied))
	}
	accounts := exports[app.Accounts].states()
	for _, filter := range []string{"", "branch >= 0"} {
		l.checkList(accounts, actors.ListQuery{Kind: app.Accounts, Where: filter}, listStates[*pb.Account](c))
	}
	l.checkList(exports[app.Profiles].states(), actors.ListQuery{Kind: app.Profiles, Where: "text != ''"}, listStates[*pb.Note](c))
	if l.site.deployed.release.Number%2 == 1 {
		l.checkList(accounts, actors.ListQuery{Kind: app.Accounts, Where: "balance < 1000000000"}, listStates[*pb.Account](c))
	}
	l.checkListOptions(c, accounts)
	l.checkQueries(c, accounts)
}

// A lister adds one page of states to a table, and returns where the next page starts.
type lister func(l *life, q actors.ListQuery, into table) (next string, err error)

func listStates[S proto.Message](c actors.Directory) lister {
	return func(l *life, q actors.ListQuery, into table) (string, error) {
		page, err := actors.ListStates[S](l.ctx, c, q)
		if err != nil {
			return "", err
		}
		for _, listed := range page.Actors {
			into[rowKey{actor: listed.Key}] = canonicalOf(listed.State)
		}
		return page.Next, nil
	}
}

func (l *life) checkList(want table, q actors.ListQuery, list lister) {
	name := fmt.Sprintf("the list of %s where %.40q, ordered by %q", q.Kind, q.Where, q.OrderBy)
	listed := table{}
	l.await(name, func() error {
		for {
			next, err := list(l, q, listed)
			if err != nil || next == "" {
				return err
			}
			q.After = next
		}
	})
	l.must(want.compare("copies agree: "+name, listed))
}

// checkListOptions lists the accounts with an order, many values, a range of keys, an offset and a total.
func (l *life) checkListOptions(c actors.Directory, accounts table) {
	list := listStates[*pb.Account](c)
	l.checkList(accounts, actors.ListQuery{Kind: app.Accounts, OrderBy: "branch", Descending: true}, list)
	branches := make([]int, index.RangesMax)
	for i := range branches {
		branches[i] = i
	}
	where, err := actors.Where("branch in ?", branches)
	l.must(err)
	l.checkList(accounts, actors.ListQuery{Kind: app.Accounts, Where: where}, list)

	var keys []string
	for key := range accounts {
		keys = append(keys, key.actor)
	}
	slices.Sort(keys)
	keys = keys[len(keys)/4 : len(keys)-len(keys)/4]
	if len(keys) == 0 {
		return
	}
	q := actors.ListQuery{Kind: app.Accounts, First: keys[0], Last: keys[len(keys)-1], Offset: len(keys) / 2, Limit: 20, WithTotal: true}
	var page *actors.ListPage
	l.await("a numbered page of accounts", func() (err error) {
		page, err = c.ListActors(l.ctx, q)
		return err
	})
	want := keys[q.Offset:min(q.Offset+q.Limit, len(keys))]
	same := slices.EqualFunc(page.Actors, want, func(a *messages.ListedActor, key string) bool { return a.GetKey() == key })
	if !same || page.Total != uint64(len(keys)) {
		l.must(fmt.Errorf("copies agree: %+v has %v of %d, but an export has %q of %d", q, page.Actors, page.Total, want, len(keys)))
	}
}

// checkQueries asks the masters and other replicas for some of the accounts.
func (l *life) checkQueries(c actors.Directory, accounts table) {
	const sample = 100
	asked := 0
	for key, want := range accounts {
		var options []actors.QueryOption
		if asked%2 == 1 {
			options = append(options, actors.MaxLag(time.Second))
		}
		l.await("copies agree: a query of "+key.actor, func() error {
			state, err := app.State.Call(l.ctx, c, key.actor, &pb.Job{}, options...)
			if got := canonicalOf(state); err == nil && got != want {
				return fmt.Errorf("got %s, but an export has %s", got, want)
			}
			return err
		})
		asked++
		if asked == sample {
			return
		}
	}
}
