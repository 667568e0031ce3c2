package pointintime

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// The shape of a loaded cluster of three nodes.
const (
	benchGroups, benchGroupSize = 3, 16
	benchRate                   = 30_000
	// roundTurns are the turns of all groups that commit together.
	roundTurns = 150
)

// BenchmarkReplay measures a recovery from an encrypted archive in a directory, up to the saved backup. Half of the
// turns of transfers send, and the others receive. Compare the live heap of the two sizes; the store adds its
// fixed cache and memtables.
func BenchmarkReplay(b *testing.B) {
	for _, load := range []struct {
		name          string
		actors, turns int
	}{
		{"counters", 10_000, 1_000_000},
		{"counters", 1_000_000, 1_000_000},
		{"counters", 1_000_000, 4_000_000},
		{"transfers", 10_000, 1_000_000},
	} {
		b.Run(fmt.Sprintf("%s/actors=%d/turns=%d", load.name, load.actors, load.turns), func(b *testing.B) {
			c := newCluster(b, benchGroups, benchGroupSize)
			c.generate(load.actors, load.turns, load.name == "transfers")
			a := c.open()
			runtime.GC()
			heap, live, turns := uint64(0), []metrics.Sample{{Name: "/gc/heap/live:bytes"}}, uint64(0)
			for b.Loop() {
				s, err := a.Replay(b.Context(), Config{At: a.Latest(), Progress: func(time.Time) {
					metrics.Read(live)
					heap = max(heap, live[0].Value.Uint64())
				}})
				c.check(err)
				c.check(s.Save(b.Context(), filepath.Join(b.TempDir(), "saved"), c.recipient))
				s.Close()
				turns += s.Turns
				if s.Turns < uint64(load.turns) {
					b.Fatalf("replayed only %d turns", s.Turns)
				}
			}
			b.ReportMetric(float64(turns)/b.Elapsed().Seconds(), "turns/s")
			b.ReportMetric(float64(heap>>20), "live-MiB")
		})
	}
}

// generate archives turns of random actors, with a segment for each group every five seconds.
func (c *cluster) generate(actorCount, turns int, transfers bool) {
	random := rand.New(rand.NewPCG(1, 2))
	requests, delivered := map[uint64]uint64{}, map[route]uint64{}
	groupOf := func(partition uint64) uint64 { return (partition-1)/benchGroupSize*benchGroupSize + 1 }
	newTurn := func(entries map[uint64]*messages.Entry) (*messages.Turn, uint64) {
		key := fmt.Sprint("user-", random.IntN(actorCount))
		p := ring.Partition("account", key, c.table.GetPartitionCount())
		requests[p]++
		state := binary.AppendUvarint([]byte{8}, random.Uint64N(1<<20))
		t := &messages.Turn{
			Kind: "account", Key: key, Method: "Add", Offset: uint32(p - groupOf(p)), Version: requests[p], BehaviorVersion: 1,
			State: &messages.StateChange{Change: &messages.StateChange_Whole{Whole: state}}, Reply: state,
			Request: &messages.RequestID{Client: []byte("a client's bytes"), Sequence: requests[p], LowWater: max(requests[p], 9) - 8},
			Digest:  random.Uint64(), DurationUs: 3,
		}
		entries[groupOf(p)].Turns = append(entries[groupOf(p)].Turns, t)
		return t, p
	}
	newRound := func() map[uint64]*messages.Entry {
		entries := map[uint64]*messages.Entry{}
		for group := range c.logs {
			entries[group] = &messages.Entry{}
		}
		return entries
	}
	// Sends are received in the next round, and reported in the one after it.
	rounds := [3]map[uint64]*messages.Entry{newRound(), newRound(), newRound()}
	for done, archived := 0, 0.0; done < turns+2*roundTurns; done += roundTurns {
		for n := 0; n < roundTurns; n++ {
			sending, from := newTurn(rounds[0])
			if transfers {
				receiving, to := newTurn(rounds[1])
				number := c.send(from, to, sending, receiving)
				reports := rounds[2][groupOf(from)]
				receiving.Request.LowWater, delivered[route{from, to}] = delivered[route{from, to}]+1, number
				reports.Delivered = append(reports.Delivered,
					&messages.Delivered{Offset: sending.GetOffset(), Partition: to, From: number, Sequence: number})
				n++
			}
		}
		now := float64(done+roundTurns) / benchRate
		for group, e := range rounds[0] {
			c.commit(group, now, e)
		}
		rounds = [3]map[uint64]*messages.Entry{rounds[1], rounds[2], newRound()}
		if now-archived >= 5 || done >= turns+roundTurns {
			for group := range c.logs {
				c.segment(now, group)
			}
			archived = now
		}
	}
}
