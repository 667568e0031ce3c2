package sim

import (
	"cmp"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// behavior returns the run's newest behavior of a kind; nil if there is none.
func (c *Config) behavior(kind string) *actors.Behavior {
	for _, b := range c.bothReleases() {
		if b.Kind() == kind {
			return b
		}
	}
	return nil
}

// method returns the newest method of that name.
func (c *Config) method(kind, name string) (*actors.Method, error) {
	for _, b := range c.bothReleases() {
		if b.Kind() != kind {
			continue
		}
		if m, ok := b.Method(name); ok {
			return m, nil
		}
	}
	if c.behavior(kind) != nil {
		return nil, &actors.Error{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf("the behavior %s has no method %s", kind, name)}
	}
	return nil, &actors.Error{
		Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf("no behavior %s; add it to sim.Config.Behaviors", kind),
	}
}

func (c *Config) knows(kind string) error {
	if c.behavior(kind) == nil {
		return &actors.Error{Code: actors.CodeNotFound, Message: fmt.Sprintf("no behavior %q; add it to sim.Config.Behaviors", kind)}
	}
	return nil
}

func (c *Config) validActor(id actors.ActorID) error {
	return cmp.Or(c.knows(id.Kind), actors.ValidateKey(id.Key))
}

// partitionOf returns the partition of an actor.
func (c *Config) partitionOf(id actors.ActorID) uint64 {
	return ring.Partition(id.Kind, id.Key, uint32(c.Partitions))
}

func (c *Config) keyIn(prefix, kind string, partition uint64) string {
	for i := 0; ; i++ {
		if key := fmt.Sprintf("%s%d.%d", prefix, partition, i); ring.Partition(kind, key, uint32(c.Partitions)) == partition {
			return key
		}
	}
}
