package life

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/client/member"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	"github.com/ringmaster/ringmaster/internal/machine"
)

var (
	duration = flag.Duration("life.duration", 0, "start actions for this long; 0: skip the test, unless -life.actions is set")
	seedFlag = flag.String("life.seed", "", "seed of the story; default: a random one")
	only     = flag.String("life.actions", "", "take these actions in this order, separated by commas, in a new cluster of this source")
	secret   = flag.Bool("life.secret", false, "start a cluster of this source with a cluster secret")
	firewall = flag.Bool("life.firewall", false, "close the nodes' ports for clients to each other; needs a new network namespace")
	programs = flag.String("life.programs", "", "builds of app/program with this source and with the newest release, separated by a comma")
	sampled  = flag.Int("life.sampled", 3000, "number of turns that a rehearsal on real requests compares")
	patience = flag.Duration("life.patience", 3*time.Minute, "limit of each wait; long, because tests share the machine")
)

// A life is one cluster, its callers and its operator.
type life struct {
	t   *testing.T
	ctx context.Context
	// random draws the story. Only the test's goroutine uses it.
	random *rand.Rand
	story  *os.File
	// step counts the actions, from 1.
	step int

	site *site
	// current and released are the builds of the application.
	current, released string
	archive           archive

	// soakClient is set only in a soak. All workloads share it, because a new connection would hide the leaks of the old one.
	soakClient *client.Client

	ledger *ledger
	// work is nil while no workload runs.
	work      *workload
	events    *inbox
	mirrors   map[string]*mirror
	residents residents
	// tenants has the only member of each hall.
	tenants [halls]*member.Member
	// endpoints has the URL of each subscription.
	endpoints map[string]string
	// secrets are all texts that the operator has erased, and forgotten those that handlers erased in the previous step.
	secrets, forgotten []string
	// revoked are the tokens and tickets that the operator has revoked, by their names.
	revoked map[string]string

	coverage *coverage
	levels   levels
}

func TestLife(t *testing.T) {
	if *duration == 0 && *only == "" {
		t.Skip("it takes minutes, and builds a release from the history of the repository: make life")
	}
	if runtime.GOOS != "linux" {
		t.Skip("it reads the resources of processes as Linux reports them")
	}
	seed := drawSeed(t)
	t.Logf("repeat this story with: make life SEED=%d LIFE=%v SECRET=%t FIREWALL=%t", seed, *duration, *secret, *firewall)
	if *firewall {
		if err := raiseFirewall(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	l := newLife(t, seed)
	t.Logf("its files are in %s; a failure or an interruption keeps them", l.site.dir)
	l.build()
	end := time.Now().Add(*duration)
	if *only != "" || *secret || *firewall {
		l.found(l.current, firstNodes)
		if *firewall {
			l.checkFirewall()
			l.take(actionNamed(t, "grant")) // each later action must keep its revocations
		}
		for name := range strings.FieldsFuncSeq(*only, func(r rune) bool { return r == ',' }) {
			l.take(actionNamed(t, strings.TrimSpace(name)))
		}
	} else {
		l.found(l.released, firstNodes)
		for _, a := range upgradeActions {
			l.take(a)
		}
	}
	for deck := []action(nil); time.Now().Before(end); deck = deck[1:] {
		if len(deck) == 0 {
			deck = l.shuffled()
		}
		l.take(deck[0])
	}
	l.eachFollower("the lasting watches", func(u *use, f follower) error { return u.deleteChild(f, lastingChild) })
	t.Logf("covered: %d actions and %d operations, with the seed %d\n%s%s%s",
		l.step, l.ledger.count, seed, l.levels.report(), l.coverage.report(), l.ledger.excuses.report())
}

// shuffled returns each action once, so that a long life takes them all.
func (l *life) shuffled() []action {
	deck := slices.Clone(actions)
	l.random.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
	return deck
}

func newLife(t *testing.T, seed uint64) *life {
	dir, err := os.MkdirTemp("", "ringmaster-life-") //nolint:usetesting // a failure keeps it
	if err != nil {
		t.Fatal(err)
	}
	l := &life{
		t: t, ctx: t.Context(), random: rand.New(rand.NewPCG(seed, 0)), ledger: &ledger{}, coverage: newCoverage(t),
		site:   &site{dir: dir, joinTokens: map[string]string{}, allUseSecret: *secret, firewall: *firewall},
		events: &inbox{secret: webhook.NewSecret(), received: map[place]bool{}}, mirrors: map[string]*mirror{},
		revoked: map[string]string{},
	}
	l.story, err = os.Create(l.site.path("story.txt"))
	l.must(err)
	var release func()
	l.site.debugPorts, release, err = machine.ClaimPorts(l.ctx)
	l.must(err)
	t.Cleanup(release)
	server := httptest.NewServer(l.events)
	t.Cleanup(server.Close)
	l.endpoints = map[string]string{eventsName: server.URL}
	for _, kind := range copiedKinds {
		l.mirrors[kind] = newMirror(webhook.NewSecret())
		server := httptest.NewServer(l.mirrors[kind])
		t.Cleanup(server.Close)
		l.endpoints[kind] = server.URL
	}
	t.TempDir() // registers its cleanup first, so that close can still run the released program
	t.Cleanup(l.close)
	return l
}

func (l *life) close() {
	l.abandonWork()
	l.residents.running.Wait()
	if l.site.Processes != nil {
		if l.t.Failed() {
			l.recordState()
		}
		if err := l.site.Close(); err != nil {
			l.t.Error(err)
		}
	}
	l.story.Close()
	if l.t.Failed() {
		l.t.Logf("step %d has failed; %s has the story, the logs and the data", l.step, l.site.dir)
	} else if err := os.RemoveAll(l.site.dir); err != nil {
		l.t.Error(err)
	}
}

// recordState adds to the story what an operator would look at first.
func (l *life) recordState() {
	commands := []string{
		"status", "failing", "tasks", "topics", "subscription list -o wide", "workflow list", "backup schedule show", "events",
	}
	for _, command := range commands {
		l.attempt(context.Background(), strings.Fields(command)...) // the test's context has ended
	}
}

// found creates the cluster.
func (l *life) found(program string, nodes int) {
	l.issuePublicCertificate()
	l.must(l.site.deploy(deployment{program: program, release: app.Release{Schema: 1}, partitions: 12}))
	if l.site.allUseSecret {
		l.storeSecret()
	} else {
		l.run("certs", "init", "--host", "127.0.0.1")
	}
	for number := 2; number <= nodes; number++ {
		l.issueCertificate("n" + strconv.Itoa(number))
	}
	l.must(l.site.open(l.ctx, nodes))
	l.heal()
	l.subscribe()
	l.eachFollower("the first relations", setUp)
	for hall := range halls {
		l.enterHall(hall)
	}
	l.startResidents()
	l.startArchive()
}

// take runs one action under load, and checks all laws.
func (l *life) take(a action) {
	l.step++
	began := time.Now()
	disturbed := a.crash && l.random.IntN(2) == 0
	title := a.name
	if disturbed {
		title += ", while a node crashes"
	}
	l.note("=== step %d: %s", l.step, title)
	l.startWork()
	l.letWork(2)

	l.coverage.begin(a)
	l.work.hurry()
	if disturbed {
		l.duringCrash(a.run)
	} else {
		a.run(l)
	}
	l.must(l.coverage.end())
	acted := time.Now()

	l.heal()
	l.checkLaws()
	l.t.Logf("step %d: %s (%.0f s, and %.0f s for the laws)", l.step, title, acted.Sub(began).Seconds(), time.Since(acted).Seconds())
}

// note adds a line to the story.
func (l *life) note(format string, args ...any) {
	fmt.Fprintf(l.story, "%s %s\n", time.Now().Format(clockFormat), fmt.Sprintf(format, args...))
}

// must ends the life after an error, or after a failure of the workload.
func (l *life) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
	if l.t.Failed() {
		l.t.FailNow()
	}
}

// await repeats a check until it passes.
func (l *life) await(what string, check func() error) {
	l.t.Helper()
	if err := l.poll(*patience, check); err != nil {
		l.t.Fatalf("waited %v for %s: %v", *patience, what, err)
	}
}

// poll repeats a check until it passes, and returns its last error after a time limit.
func (l *life) poll(limit time.Duration, check func() error) error {
	l.t.Helper()
	deadline := time.Now().Add(limit)
	delay := 50 * time.Millisecond
	ticker := time.NewTicker(delay)
	defer ticker.Stop()
	for previous := ""; ; {
		err := check()
		l.must(nil)
		if err == nil || time.Now().After(deadline) {
			return err
		}
		if text := err.Error(); text != previous {
			l.note("waiting: %.500s", text)
			previous = text
		}
		ticker.Reset(delay)
		<-ticker.C
		delay = min(delay*3/2, time.Second)
	}
}

// drawSeed returns the seed of -life.seed, or a random one.
func drawSeed(t *testing.T) uint64 {
	if *seedFlag == "" {
		return rand.Uint64N(1_000_000)
	}
	seed, err := strconv.ParseUint(*seedFlag, 10, 64)
	if err != nil {
		t.Fatalf("-life.seed: %v", err)
	}
	return seed
}
