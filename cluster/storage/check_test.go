package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// newestFile returns the path of the file with the highest name that has some text.
func newestFile(t *testing.T, fs FS, text string) (path string) {
	t.Helper()
	for name := range readFiles(t, fs) {
		if strings.Contains(name, text) && !strings.HasPrefix(name, "marker") {
			path = max(path, "store/"+name)
		}
	}
	return path
}

func TestFilesOfTheNextStartAreReplaced(t *testing.T) {
	for _, file := range []string{".log", "MANIFEST", "OPTIONS"} {
		for _, how := range []string{"garbled", "deleted", "garbled before a stop"} {
			t.Run(file+"/"+how, func(t *testing.T) {
				disk := NewDisk()
				s := open(t, Config{FS: disk.FS()})
				writeLargeThenSmall(t, s, "a")
				want := readRows(t, s)
				if path := newestFile(t, disk.FS(), file); how == "deleted" {
					must(t, disk.FS().Remove(path))
				} else {
					change(t, disk.FS(), path, garble(0, 60))
				}
				if strings.HasSuffix(how, "stop") {
					must(t, s.Close())
				} else {
					checkAll(t, s)
				}
				if isReported(t, how, disk.Crash(0, nil).FS(), want) {
					t.Error("the store does not open")
				}
			})
		}
	}
}

func TestStartCorrectsFlippedBitsInRecords(t *testing.T) {
	fs := Memory()
	s := open(t, Config{FS: fs})
	writeLargeThenSmall(t, s, "a")
	want := readRows(t, s)
	must(t, s.Close())
	all := readFiles(t, fs)
	for _, path := range []string{newestFile(t, fs, ".log"), newestFile(t, fs, "MANIFEST")} {
		name := fs.PathBase(path)
		used := len(bytes.TrimRight(all[name], "\x00"))
		for _, at := range []int{0, 4, 5, 6, 8, 12, 25} {
			if isReported(t, name, all.with(t, name, flipped(flipped(all[name], at), used-30)), want) {
				t.Errorf("%s: a bit at byte %d and one in a later record were not corrected", name, at)
			}
		}
		if !isReported(t, name, all.with(t, name, flipped(flipped(all[name], 20), 21)), want) {
			t.Errorf("%s: two bits in one record were not reported", name)
		}
	}
}

func TestCheckRunsInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := NewDisk()
		s := open(t, Config{FS: disk.FS()})
		must(t, s.UpdateIdentity(func(id *messages.Identity) { id.Level = repairFormat }))
		must(t, write(t, s, true, putLarge("k", noise(1, valueBytes))))
		pass(t, time.Minute)
		before := s.Metrics()
		flip(t, disk.FS(), valueFiles(t, disk.FS())[0], 5000)
		pass(t, passPause)
		wantDamage(t, s, "k")
		wantDamage(t, open(t, Config{FS: disk.Crash(0, nil).FS()}), "k")
		if m := s.Metrics(); m.CheckPasses != before.CheckPasses+1 || m.CheckedBytes < before.CheckedBytes+valueBytes || m.Damage != 1 {
			t.Errorf("got %+v, want one more pass than in %+v, and one damaged row", m, before)
		}
	})
}

func TestCheckIsPacedAndResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// Rows that share their bytes make four small files look like 160 MiB.
		const files, shares, size = 4, 40, 1 << 20
		fs := Memory()
		s := openWithValues(t, Config{FS: fs}, size)
		for i := range files {
			source := &rows.Source{Key: fmt.Append(nil, "k", i), Data: noise(i, size)}
			must(t, write(t, s, true, putLarge(string(source.Key), source.Data)))
			for j := range shares - 1 {
				splice := &rows.Splice{Data: source.Data, Source: source}
				must(t, write(t, s, false, rows.Op{Key: fmt.Append(nil, "s", i, "-", j), Splice: splice}))
			}
		}
		must(t, s.Close())
		s = open(t, Config{FS: fs})
		pass(t, checkDelay+10*time.Second)
		m := s.Metrics()
		if m.CheckPasses != 0 || m.CheckedBytes < checkBurst+9*checkRateMin || m.CheckedBytes > checkBurst+11*checkRateMin {
			t.Errorf("after ten seconds: %d passes, %d bytes", m.CheckPasses, m.CheckedBytes)
		}
		must(t, s.Close())
		s = open(t, Config{FS: fs})
		pass(t, checkDelay+10*time.Second)
		if m := s.Metrics(); m.CheckPasses != 1 || m.CheckedBytes/size != 2*shares {
			t.Errorf("after a restart: %d passes, %d bytes; want only the last two files", m.CheckPasses, m.CheckedBytes)
		}
	})
}

func TestSlowSyncOfAValueFileIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSyncData && strings.HasSuffix(op.Path, ".val") {
				return sched.Sleep(t.Context(), 2*slowAfter)
			}
			return nil
		})
		slow := make(chan vfs.DiskSlowInfo, 100)
		fs, watch := watchedFS(failingFiles{Memory(), hang}, func(info vfs.DiskSlowInfo) { slow <- info })
		defer watch.Close()
		s := openWithValues(t, Config{FS: fs}, 1<<20)
		must(t, write(t, s, true, putLarge("k", noise(1, valueBytes))))
		if got := await(t, slow); !slices.Contains(valueFiles(t, fs), got.Path) || got.OpType != vfs.OpTypeSyncData {
			t.Errorf("got %+v, want the sync of the value file", got)
		}
		must(t, s.Close())
	})
}
