package chaos

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// ages is the number of different ages.
const ages = 10

// lookups changes users and finds them by country and age. Each caller has a country of its
// own, so it knows the exact answer to every lookup.
type lookups struct {
	bench  *bench
	update *actors.Method

	mu        sync.Mutex
	countries map[int]*country
}

// country has the users of one caller.
type country struct {
	name  string
	users []*subject
	// ages are the acknowledged ones, by key.
	ages map[string]int
	// uncertain are the users that were replaced after a command with an unknown outcome.
	uncertain map[string]bool
}

// isUsersExample distinguishes examples/users from other behaviors of the kind "user".
func isUsersExample(b *actors.Behavior) bool {
	indexes := b.Indexes()
	return b.Kind() == "user" && b.State().Descriptor().FullName() == "users.User" && len(indexes) == 2 && indexes[1].Name == "country,age"
}

func newLookups(b *bench) (*lookups, error) {
	m := methodsOf{behavior: b.cfg.Behaviors[slices.IndexFunc(b.cfg.Behaviors, isUsersExample)]}
	l := &lookups{bench: b, update: m.find("Update"), countries: map[int]*country{}}
	m.try(l.update, `{"country":"x","age":1}`)
	return l, m.err
}

func (l *lookups) countryOf(c *caller) *country {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.countries[c.index] == nil {
		l.countries[c.index] = &country{
			name: fmt.Sprintf("%s-%d", l.bench.run, c.index), users: make([]*subject, l.bench.cfg.Actors), ages: map[string]int{}, uncertain: map[string]bool{},
		}
	}
	return l.countries[c.index]
}

func (l *lookups) step(c *caller, rng *rand.Rand) {
	own := l.countryOf(c)
	i, age := rng.IntN(len(own.users)), rng.IntN(ages)
	if own.users[i] == nil {
		own.users[i] = &subject{id: actors.ActorID{Kind: "user", Key: fmt.Sprintf("%s-%d-%d", own.name, i, len(own.uncertain))}}
	}
	key := own.users[i].id.Key
	switch op := c.call(own.users[i], l.update, request(l.update, `{"country":%q,"age":%d}`, own.name, age), false); {
	case op.Outcome == consistency.Unknown:
		own.users[i], own.uncertain[key] = nil, true
		delete(own.ages, key)
	case op.Outcome == consistency.Acked && !op.Failed:
		own.ages[key] = age
	}
	if rng.IntN(4) == 0 {
		_ = l.check(c, own, rng.IntN(ages)) // during faults, a lookup may fail but not be wrong
	}
}

// check looks up the users of a country from an age on. It returns an error if it got no answer.
func (l *lookups) check(c *caller, own *country, least int) error {
	directory, ok := c.client.(actors.Directory)
	if !ok {
		return fmt.Errorf("a %T cannot list actors", c.client)
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.timeout)
	defer cancel()
	var got, want []string
	for a, err := range actors.Find(ctx, directory, "user", "country = ? and age >= ?", own.name, least) {
		if err != nil {
			return err
		}
		if !own.uncertain[a.GetKey()] {
			got = append(got, fmt.Sprintf("%s %s", a.GetValues(), a.GetKey()))
		}
	}
	for key, age := range own.ages {
		if age >= least {
			want = append(want, fmt.Sprintf("[%s %d] %s", own.name, age, key))
		}
	}
	if slices.Sort(want); !slices.Equal(got, want) {
		l.bench.verifier.violate("the lookup of users from age %d returned %q instead of %q", least, got, want)
	}
	l.verified(0, 1)
	return nil
}

// verified adds to the counts in the report.
func (l *lookups) verified(users, answers int) {
	v := l.bench.verifier
	v.mu.Lock()
	defer v.mu.Unlock()
	v.actors, v.operations = v.actors+users, v.operations+answers
}

func (l *lookups) finish(c *caller, deadline time.Time) {
	for _, i := range slices.Sorted(maps.Keys(l.countries)) {
		for err := l.check(c, l.countries[i], 0); err != nil; err = l.check(c, l.countries[i], 0) {
			if time.Now().After(deadline) {
				l.bench.verifier.violate("lookups still fail after recovery: %v", err)
				return
			}
			l.bench.pause(50 * time.Millisecond)
		}
		l.verified(len(l.countries[i].ages), 0)
	}
}
