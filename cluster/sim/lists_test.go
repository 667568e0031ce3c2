package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The simulator compares each answer of a group with the log; see checkList. This test adds whole pages, with their offsets and totals.

const (
	pagesMatch    = "a page matches its client's model"
	probePage     = "a page matched its model"
	probeLaterRow = "a page skipped actors"
)

// owner is the only client that changes some profiles, so it knows what each list of them must show.
type owner struct {
	*Client
	// name starts the keys of its profiles, and their countries.
	name     string
	profiles map[string]*userspb.User
}

// owning changes and lists its own profiles. After a call with an unknown outcome, it starts again with others.
func owning(c *Client) {
	for c.Running() {
		o := &owner{Client: c, name: fmt.Sprintf("%08x", c.rng.Uint32()), profiles: map[string]*userspb.User{}}
		for c.Running() && o.change() == nil {
			o.checkPage()
			c.Sleep(virtual.Between(c.rng, 0, 200*time.Millisecond))
		}
	}
}

// key returns one of 40 keys, half of which share a tag.
func (o *owner) key() string {
	return fmt.Sprintf("%s%s%02d", o.name, []string{"-", "{" + o.name + "}"}[o.rng.IntN(2)], o.rng.IntN(20))
}

func (o *owner) country() string { return o.name + word(o.rng) }

func (o *owner) change() (err error) {
	switch key := o.key(); o.rng.IntN(12) {
	case 0:
		delete(o.profiles, key)
		_, err = eraseProfile.Call(o.Context(), o, key, &userspb.Empty{})
	case 1:
		delete(o.profiles, key)
		err = o.Delete(actors.ActorID{Kind: "profile", Key: key})
	default:
		o.profiles[key] = &userspb.User{Country: o.country(), Age: o.rng.Int32N(5)}
		_, err = setProfile.Call(o.Context(), o, key, o.profiles[key])
	}
	return err
}

// drawList returns a list of the owner's profiles, and its keys in ascending order.
func (o *owner) drawList() (q actors.ListQuery, keys []string) {
	var selects func(key string) bool
	order := strings.Compare
	byAge := func(a, b string) int {
		return cmp.Or(cmp.Compare(o.profiles[a].GetAge(), o.profiles[b].GetAge()), cmp.Compare(a, b))
	}
	byCountry := func(a, b string) int {
		return cmp.Or(cmp.Compare(o.profiles[a].GetCountry(), o.profiles[b].GetCountry()), byAge(a, b))
	}
	switch o.rng.IntN(4) {
	case 0:
		q.Prefix = o.key()[:len(o.name)+o.rng.IntN(2)]
		if o.rng.IntN(2) == 0 {
			q.Prefix = o.name + "{" + o.name + "}"
		}
		selects = func(key string) bool { return strings.HasPrefix(key, q.Prefix) }
	case 1:
		bounds := slices.Sorted(slices.Values([]string{o.key(), o.key()}))
		q.First, q.Last = bounds[0], bounds[1]
		selects = func(key string) bool { return q.First <= key && key <= q.Last }
	case 2:
		q.Where = fmt.Sprintf("country starts with %q", o.name)
		q.OrderBy = "country, age"
		selects = func(string) bool { return true }
		order = byCountry
	default:
		countries := []string{o.country(), o.country(), o.country()}
		for i := range []int{0, 0, 0, 150}[o.rng.IntN(4)] {
			countries = append(countries, fmt.Sprint(o.name, i))
		}
		q.Where, _ = actors.Where("country in ?", countries) // a mistake would list others' profiles
		q.OrderBy = "age"
		selects = func(key string) bool { return slices.Contains(countries, o.profiles[key].GetCountry()) }
		order = byAge
		if o.rng.IntN(3) == 0 {
			q.OrderBy, order = "country, age", byCountry
		}
	}
	keys = slices.DeleteFunc(slices.Collect(maps.Keys(o.profiles)), func(key string) bool { return !selects(key) })
	slices.SortFunc(keys, order)
	return q, keys
}

// checkPage reads a page at a random offset, and the page after it.
func (o *owner) checkPage() {
	q, keys := o.drawList()
	q.Kind = "profile"
	q.Limit = 1 + o.rng.IntN(8) + o.rng.IntN(4)/3*60
	q.Offset = o.rng.IntN(2) * o.rng.IntN(len(keys)+3)
	q.States = o.rng.IntN(2) == 0
	q.WithTotal = true
	q.Descending = o.rng.IntN(2) == 0
	if q.Descending {
		slices.Reverse(keys)
	}
	rest := keys[min(q.Offset, len(keys)):]
	for range 2 {
		page, err := o.ListActors(o.Context(), q)
		if code := actors.CodeOf(err); code == actors.CodeInvalid {
			o.env.journal.Violate(pagesMatch, "%+v: %v", q, err)
		}
		if err != nil || o.env.committed.Abandoned {
			return
		}
		var got []string
		for _, a := range page.Actors {
			got = append(got, a.GetKey())
		}
		want := rest[:min(q.Limit, len(rest))]
		rest = rest[len(want):]
		if !slices.Equal(got, want) || page.Total != uint64(len(keys)) || (page.Next == "" && len(rest) > 0) {
			o.env.journal.Violate(pagesMatch, "%.300s: got %v of %d, and the cursor %q; want %v of %d",
				fmt.Sprintf("%+v", q), got, page.Total, page.Next, want, len(keys))
		}
		o.env.journal.Probe(probePage)
		if q.Offset > 0 && len(got) > 0 {
			o.env.journal.Probe(probeLaterRow)
		}
		if page.Next == "" {
			return
		}
		q.Offset, q.After = 0, page.Next
	}
}

func listsConfig(seed uint64) Config {
	cfg := growing(indexTrial().config(seed))
	cfg.Partitions, cfg.Duration, cfg.liveClients = 24, 15*time.Second, 0
	cfg.Limits.ScanRows = 16 << (seed % 7)
	cfg.Limits.ActivationBytes = []int{0, 0, 16 << 10}[seed%3]
	// Backups need a time that separates entries.
	cfg.Faults.Every = map[string]time.Duration{"damaged-block": 5 * time.Second, "clock": 0, "strobe": 0}
	return cfg
}

// stageLists lists profiles while groups fail over, split and move, and disks get damaged. For every other seed, the indexes are
// built meanwhile. keep gets a backup.
func stageLists(seed uint64, keep func(Backup)) (Config, func(w *World)) {
	return listsConfig(seed), func(w *World) {
		a := startArchive(w)
		a.keep = keep
		if seed%2 == 0 {
			w.deploy(profiles(0))
			w.Go(w.addingIndexes)
		}
		startListing(w)
		w.Sleep(w.cfg.Duration / 2)
		w.Go(func(c *Client) { a.takeBackup(c) })
		w.Sleep(w.cfg.Duration / 2)
	}
}

func startListing(w *World) {
	for _, client := range []func(*Client){editing, owning, owning} {
		w.Go(client)
	}
}

// addingIndexes restarts the nodes twice: without indexes, and then with them.
func (w *World) addingIndexes(c *Client) {
	for _, mask := range []int{0, 3} {
		w.deploy(profiles(mask))
		for node := range w.fleet.Hosts {
			if c.Running() && w.Running(node) {
				w.Crash(node)
				w.Start(node)
			}
		}
		c.Sleep(4 * time.Second)
	}
}

// stageRestoredLists continues from a backup of stageLists.
func stageRestoredLists(seed uint64, b Backup) (Config, func(w *World)) {
	cfg := listsConfig(seed)
	cfg.Seed, cfg.Backup, cfg.Duration = ^seed, b, 3*time.Second // the same seed would repeat the request IDs of the backup
	return cfg, func(w *World) {
		startListing(w)
		w.Sleep(w.cfg.Duration)
	}
}

func TestPagesMatchTheirModel(t *testing.T) {
	testkit.Slow(t)
	probes, faults, restores := map[string]int{}, map[string]int{}, 0
	for _, seed := range seeds(t, 16) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			var backup Backup
			cfg, body := stageLists(seed, func(b Backup) { backup = b })
			result := Test(t, cfg, body)
			addUp(probes, result.Probes)
			addUp(faults, result.Faults)
			if backup != nil && seed%8 < 2 {
				cfg, body = stageRestoredLists(seed, backup)
				addUp(probes, Test(t, cfg, body).Probes)
				restores++
			}
		})
	}
	t.Logf("%d restores; faults: %v; states: %v", restores, faults, probes)
	for _, state := range []string{probePage, probeLaterRow, "a cached range of a list was loaded"} {
		if len(probes) > 0 && probes[state] == 0 {
			t.Errorf("no seed reached the state %q", state)
		}
	}
}
