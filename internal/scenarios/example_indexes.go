package scenarios

import (
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

// ages is the number of different ages.
const ages = 10

// lookups changes the users of examples/users, and finds them by country and age. Each client has a country of its
// own, so it knows the exact answer to every lookup.
type lookups struct {
	*example
	prefix string
	// countries is keyed by the index of the client.
	countries map[int]*country
}

// country is the set of one client's users.
type country struct {
	name string
	// users are the keys in use; "" stands for a new user.
	users []string
	// ages maps keys to their acknowledged ages.
	ages map[string]int
	// uncertain are the users that were replaced after a command with an unknown outcome.
	uncertain map[string]bool
}

var userRequests = map[string]string{"Update": `{"country":"x","age":1}`}

// hasUserIndexes distinguishes examples/users from other behaviors of the kind "user".
func hasUserIndexes(b *actors.Behavior) bool {
	indexes := b.Indexes()
	return b.State().Descriptor().FullName() == "users.User" && len(indexes) == 2 && indexes[1].Name == "country,age"
}

func newLookups(e *example, env scenario.Env) scenario.Run {
	l := &lookups{example: e, prefix: env.Prefix, countries: map[int]*country{}}
	return exampleRun("editors", l.update, "each lookup finds exactly the acknowledged values", l.checkAll)
}

func (l *lookups) update(c scenario.Client) error {
	own := l.countries[c.Index()]
	if own == nil {
		own = &country{
			name: fmt.Sprint(l.prefix, "c", c.Index()), users: make([]string, l.size), ages: map[string]int{}, uncertain: map[string]bool{},
		}
		l.countries[c.Index()] = own
	}
	rng := c.Rand()
	i := rng.IntN(len(own.users))
	age := rng.IntN(ages)
	if own.users[i] == "" {
		own.users[i] = fmt.Sprintf("%s-%d-%d", own.name, i, len(own.uncertain))
	}
	key := own.users[i]
	err := l.call(c, key, "Update", nil, `{"country":%q,"age":%d}`, own.name, age)
	if effect := effectOf(err); effect == hasRun {
		own.ages[key] = age
	} else if effect == mayHaveRun {
		own.users[i], own.uncertain[key] = "", true
		delete(own.ages, key)
	}
	if rng.IntN(4) == 0 {
		return own.check(c, rng.IntN(ages))
	}
	return err
}

// check looks up the users of a country from an age on.
func (own *country) check(c scenario.Client, least int) error {
	var got, want []string
	for a, err := range actors.Find(c.Context(), c, "user", "country = ? and age >= ?", own.name, least) {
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
	slices.Sort(want)
	if !slices.Equal(got, want) {
		return fmt.Errorf("the lookup of users from age %d returned %q instead of %q", least, got, want)
	}
	return nil
}

func (l *lookups) checkAll(c scenario.Client) error {
	for _, i := range slices.Sorted(maps.Keys(l.countries)) {
		if err := l.countries[i].check(c, 0); err != nil {
			return err
		}
	}
	return nil
}
