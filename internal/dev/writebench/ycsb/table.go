package ycsb

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
)

// Table runs the operations on Ringmaster, and checks each answer. It is safe for concurrent use.
type Table struct {
	client *client.Client
	// first has the keys of the first Records records, sorted.
	first []string
	// started counts the inserts. All below complete are acknowledged, and so are those in ahead, which mu guards.
	started, complete atomic.Int64
	mu                sync.Mutex
	ahead             map[int64]bool
}

// NewTable returns an empty table. It needs Records calls of Insert before any other operation.
func NewTable(c *client.Client) *Table {
	t := &Table{client: c, ahead: map[int64]bool{}}
	for n := range int64(Records) {
		t.first = append(t.first, keyOf(n))
	}
	slices.Sort(t.first)
	return t
}

// Do runs one operation of a workload.
func (t *Table) Do(ctx context.Context, w Workload) error {
	switch op := w.draw(); op {
	case opRead:
		return t.read(ctx, popularKey())
	case opReadLatest:
		return t.read(ctx, keyOf(max(t.complete.Load()-1-recent.draw(), 0)))
	case opUpdate:
		return t.update(ctx, popularKey())
	case opModify:
		key := popularKey()
		if err := t.read(ctx, key); err != nil {
			return err
		}
		return t.update(ctx, key)
	case opInsert:
		return t.Insert(ctx)
	case opScan:
		return t.scan(ctx, popularKey(), 1+rand.IntN(scanMax))
	default:
		return fmt.Errorf("unknown operation %q", op)
	}
}

func popularKey() string { return keyOf(scramble(popular.draw()) % Records) }

// Insert adds the next record.
func (t *Table) Insert(ctx context.Context) error {
	n := t.started.Add(1) - 1
	key := keyOf(n)
	record := &fieldmaskpb.FieldMask{Paths: make([]string, fields)}
	for field := range fields {
		record.Paths[field] = valueOf(key, field)
	}
	if _, err := insert.Call(ctx, t.client, key, record); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.ahead[n] = true; t.ahead[t.complete.Load()]; t.complete.Add(1) {
		delete(t.ahead, t.complete.Load())
	}
	return nil
}

func (t *Table) read(ctx context.Context, key string) error {
	record, err := read.Call(ctx, t.client, key, nil)
	if err != nil {
		return err
	}
	return checkRecord(key, record)
}

func (t *Table) update(ctx context.Context, key string) error {
	field := rand.IntN(fields)
	_, err := update.Call(ctx, t.client, key, &fieldmaskpb.FieldMask{Paths: []string{strconv.Itoa(field), valueOf(key, field)}})
	return err
}

// scan checks that a page starts at its key, ascends, has its length, and skips none of the first records.
func (t *Table) scan(ctx context.Context, from string, length int) error {
	page, err := actors.ListStates[texts](ctx, t.client, actors.ListQuery{Kind: kind, First: from, Limit: length})
	if err != nil {
		return err
	}
	at, _ := slices.BinarySearch(t.first, from)
	due := t.first[at:]
	for i, a := range page.Actors {
		if a.Key < from || (i > 0 && a.Key <= page.Actors[i-1].Key) || (len(due) > 0 && a.Key > due[0]) {
			return fmt.Errorf("record %d of a scan from %s is %s", i, from, a.Key)
		}
		if len(due) > 0 && a.Key == due[0] {
			due = due[1:]
		}
		if err := checkRecord(a.Key, a.State); err != nil {
			return err
		}
	}
	if got := len(page.Actors); got > length || (got < length && len(due) > 0) {
		return fmt.Errorf("a scan of %d records from %s has %d", length, from, got)
	}
	return nil
}

// Verify checks that the cluster has as many records as were acknowledged, or at most as were sent.
func (t *Table) Verify(ctx context.Context) error {
	total, err := actors.Count(ctx, t.client, kind, "")
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	least := t.complete.Load() + int64(len(t.ahead))
	most := t.started.Load()
	if count := int64(total); count < least || count > most {
		return fmt.Errorf("the table has %d records, want %d to %d", count, least, most)
	}
	return nil
}
