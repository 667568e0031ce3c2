package machine

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// MemoryLimits returns the machine's memory, and the lowest limit of this process's control group and
// its ancestors. That limit is 0 unless it is below the machine's memory.
func MemoryLimits() (total, limit uint64, err error) { return memoryLimits(os.DirFS("/")) }

func memoryLimits(root fs.FS) (total, limit uint64, err error) {
	text, err := fs.ReadFile(root, "proc/meminfo")
	if err != nil {
		return 0, 0, err
	}
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "MemTotal:" {
			kib, _ := strconv.ParseUint(f[1], 10, 64) // 0 is rejected below
			total = kib << 10
		}
	}
	if total == 0 {
		return 0, 0, errors.New("/proc/meminfo has no MemTotal")
	}
	files := groupFiles(root, "memory", []string{"memory.max", "memory.high"}, []string{"memory.limit_in_bytes", v1Statistics})
	for _, file := range files {
		text, _ := fs.ReadFile(root, file) // most of them don't exist, or contain "max"
		if n := limitIn(path.Base(file), string(text)); n > 0 && n < total && (limit == 0 || n < limit) {
			limit = n
		}
	}
	return total, limit, nil
}

// v1Statistics is the only file in which a group of version 1 shows the limits of ancestors outside its mount.
const v1Statistics = "memory.stat"

// limitIn returns the limit in the text of a file; 0 if it has none.
func limitIn(file, text string) uint64 {
	if file == v1Statistics {
		n, _ := numberIn(text, "hierarchical_memory_limit")
		return n
	}
	n, _ := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
	return n
}

// numberIn returns the number in the line "NAME NUMBER" of a text.
func numberIn(text, name string) (n uint64, found bool) {
	_, text, _ = strings.Cut("\n"+text, "\n"+name+" ")
	text, _, _ = strings.Cut(text, "\n")
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil
}

// CountMemoryKills returns the current counts. Those that the kernel does not show are 0.
func CountMemoryKills() MemoryKills { return countMemoryKills(os.DirFS("/")) }

func countMemoryKills(root fs.FS) (k MemoryKills) {
	text, _ := fs.ReadFile(root, "proc/vmstat")
	k.Machine, _ = numberIn(string(text), "oom_kill")
	for _, file := range groupFiles(root, "memory", []string{"memory.events"}, []string{"memory.oom_control"}) {
		info, err := fs.Stat(root, file)
		if err != nil {
			continue
		}
		text, _ := fs.ReadFile(root, file)
		count, found := numberIn(string(text), "oom_kill")
		if stat, ok := info.Sys().(*syscall.Stat_t); ok && found {
			k.Group, k.GroupID = count, stat.Ino
			break
		}
	}
	return k
}

// groupFiles returns the paths of files in this process's control group and then its ancestors, for both versions of
// control groups. They include those at the root of the mount, where a container sees its own group.
func groupFiles(root fs.FS, controller string, v2Names, v1Names []string) []string {
	var files []string
	add := func(mount, group string, names ...string) {
		for group = path.Join("/", group); ; group = path.Dir(group) {
			for _, name := range names {
				files = append(files, path.Join(mount, group, name))
			}
			if group == "/" {
				return
			}
		}
	}
	var v1, v2 string
	text, _ := fs.ReadFile(root, "proc/self/cgroup") // without it, only the roots count
	for line := range strings.Lines(string(text)) {
		switch f := strings.SplitN(strings.TrimSpace(line), ":", 3); {
		case len(f) < 3:
		case f[1] == "":
			v2 = f[2]
		case slices.Contains(strings.Split(f[1], ","), controller):
			v1 = f[2]
		}
	}
	add("sys/fs/cgroup", v2, v2Names...)
	add("sys/fs/cgroup/"+controller, v1, v1Names...)
	return files
}

// Resident returns the resident memory of this process.
func Resident() (uint64, error) {
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0, err
	}
	fields := strings.Fields(string(text))
	if len(fields) < 2 {
		return 0, errors.New("/proc/self/statm has no resident size")
	}
	pages, err := strconv.ParseUint(fields[1], 10, 64)
	return pages * uint64(os.Getpagesize()), err
}
