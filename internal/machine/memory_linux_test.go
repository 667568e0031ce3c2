package machine

import (
	"fmt"
	"syscall"
	"testing"
	"testing/fstest"
)

func TestMemoryLimits(t *testing.T) {
	const unit = "sys/fs/cgroup/system.slice/ringmaster.service/"
	for name, c := range map[string]struct {
		groups string
		files  map[string]string
		want   uint64
	}{
		"no groups":    {},
		"v2 container": {"0::/\n", map[string]string{"sys/fs/cgroup/memory.max": "1000\n", "sys/fs/cgroup/memory.high": "max\n"}, 1000},
		"v2 unit": {
			"0::/system.slice/ringmaster.service\n", map[string]string{unit + "memory.max": "1000\n", unit + "memory.high": "900\n"}, 900,
		},
		"v2 parent": {
			"0::/system.slice/ringmaster.service\n",
			map[string]string{unit + "memory.max": "max\n", "sys/fs/cgroup/system.slice/memory.max": "800\n"},
			800,
		},
		"v1 unit": {
			"5:cpu:/other\n4:memory:/a/b\n", map[string]string{"sys/fs/cgroup/memory/a/b/memory.limit_in_bytes": "700\n"}, 700,
		},
		"v1 container": {"4:memory:/docker/abc\n", map[string]string{"sys/fs/cgroup/memory/memory.limit_in_bytes": "600\n"}, 600},
		"v1 parent outside the mount": {"4:memory:/pods/a/b\n", map[string]string{
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
			"sys/fs/cgroup/memory/memory.stat":           "cache 5\nhierarchical_memory_limit 500\nhierarchical_memsw_limit 400\n",
		}, 500},
		"v1 unlimited": {"4:memory:/\n", map[string]string{"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n"}, 0},
	} {
		root := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal:       4 kB\n")}, "proc/self/cgroup": {Data: []byte(c.groups)}}
		for file, text := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if total, limit, err := memoryLimits(root); total != 4096 || limit != c.want || err != nil {
			t.Errorf("%s: got %d, %d, %v; want 4096, %d", name, total, limit, err, c.want)
		}
	}
}

func TestResident(t *testing.T) {
	if n, err := Resident(); err != nil || n < 1<<20 {
		t.Errorf("got %d, %v", n, err)
	}
}

func TestMemoryKillsAreThoseOfTheGroup(t *testing.T) {
	for groups, file := range map[string]string{
		"0::/a/b\n": "a/b/memory.events", "0::/\n": "memory.events", "4:memory:/a\n0::/\n": "memory/a/memory.oom_control",
	} {
		count := func(machine, group, inode uint64) MemoryKills {
			events := fmt.Appendf(nil, "oom_kill_disable 0\noom_kill %d\n", group)
			return countMemoryKills(fstest.MapFS{
				"proc/self/cgroup":      {Data: []byte(groups)},
				"proc/vmstat":           {Data: fmt.Appendf(nil, "pgfault 9\noom_kill %d\n", machine)},
				"sys/fs/cgroup/" + file: {Data: events, Sys: &syscall.Stat_t{Ino: inode}},
			})
		}
		before := count(5, 1, 100)
		for now, want := range map[MemoryKills]bool{
			count(6, 1, 100): false, count(6, 2, 100): true, count(6, 0, 101): true, count(5, 2, 101): false,
		} {
			if got := now.RoseSince(before); got != want {
				t.Errorf("%s: %+v after %+v: got %t", file, now, before, got)
			}
		}
	}
}
