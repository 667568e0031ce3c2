package crashfile

import (
	"context"
	"encoding/json"
	"os"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// killsInterval is how often a node notes the kills that it has survived.
const killsInterval = 5 * time.Second

// host is what Linux reports about the machine. It never changes on other systems.
type host struct {
	// boot differs after a power loss.
	boot  uint64
	kills machine.MemoryKills
}

func readHost() host {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return host{boot: xxhash.Sum64(boot), kills: machine.CountMemoryKills()}
}

// followKills keeps the stored counts current until the context ends, so that the next process does not take the
// kill of another program for the end of this one.
func (f *Files) followKills(ctx context.Context, stored machine.MemoryKills, count func() machine.MemoryKills) {
	for sched.Sleep(ctx, killsInterval) == nil {
		if now := count(); now != stored && f.writeJSON(killsFile, now) == nil {
			stored = now
		}
	}
}

// killedForMemory reports whether the counts have risen since the previous process last read them.
func (f *Files) killedForMemory(now machine.MemoryKills) bool {
	var before machine.MemoryKills
	data, _ := os.ReadFile(f.path(killsFile))
	return json.Unmarshal(data, &before) == nil && now.RoseSince(before)
}
