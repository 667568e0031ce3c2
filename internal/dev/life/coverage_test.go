package life

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
)

// coverage records which features were in flight during which actions, and which commands ran.
type coverage struct {
	// commands are all that the program has.
	commands []string

	mu sync.Mutex
	// running counts the operations of each feature.
	running map[string]int
	// action is the one under way, if any. missing are its commands that have not run.
	action  string
	missing []string
	// met has the features of each action that was taken.
	met map[string]map[string]bool
}

func newCoverage(t *testing.T) *coverage {
	return &coverage{commands: allCommands(t), running: map[string]int{}, met: map[string]map[string]bool{}}
}

func (c *coverage) enter(feature string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running[feature]++
	if c.action != "" {
		c.met[c.action][feature] = true
	}
}

func (c *coverage) leave(feature string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running[feature]--
	if c.running[feature] == 0 {
		delete(c.running, feature)
	}
}

func (c *coverage) inFlight() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.running))
}

func (c *coverage) begin(a action) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.action = a.name
	c.missing = slices.Clone(a.commands)
	if c.met[a.name] == nil {
		c.met[a.name] = map[string]bool{}
	}
	for feature := range c.running {
		c.met[a.name][feature] = true
	}
}

// ran records a command line.
func (c *coverage) ran(args []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for words := len(args); words > 0; words-- {
		if command := strings.Join(args[:words], " "); slices.Contains(c.commands, command) {
			c.missing = slices.DeleteFunc(c.missing, func(m string) bool { return m == command })
			return
		}
	}
}

// end fails if the action has not run the commands that it lists.
func (c *coverage) end() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	name := c.action
	c.action = ""
	if len(c.missing) > 0 {
		return fmt.Errorf("the action %q has not run %q", name, c.missing)
	}
	return nil
}

// report counts the pairs of a feature in flight and an action, and lists those that never met.
func (c *coverage) report() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var met int
	var untaken []string
	var gaps string
	all := slices.Concat(upgradeActions, actions)
	for _, a := range all {
		if c.met[a.name] == nil {
			untaken = append(untaken, a.name)
			continue
		}
		var missed []string
		for _, f := range features {
			if !c.met[a.name][f.name] {
				missed = append(missed, f.name)
			}
		}
		met += len(features) - len(missed)
		if len(missed) > 0 {
			gaps += fmt.Sprintf("  %s never met: %s\n", a.name, strings.Join(missed, ", "))
		}
	}
	if len(untaken) > 0 {
		gaps += fmt.Sprintf("  never taken: %s\n", strings.Join(untaken, ", "))
	}
	return fmt.Sprintf("%d of %d pairs of a feature and an action have met\n%s", met, len(all)*len(features), gaps)
}
