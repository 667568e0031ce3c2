// Package pass batches what the replicas of a loop send out during one of its passes: one write
// to the store, and one frame to each peer.
//
// Writes reach the store in the order in which they were added, and their waiters are notified in
// that order, on the loop. After a failed write no waiter is notified, so no replica promises what
// may not be on disk. Frames may be lost; raft repeats what matters.
package pass

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// Disk collects the write of the current pass.
type Disk struct {
	node    *shared.Node
	write   *rows.Write
	waiters []Waiter
	// submitted and done number the writes.
	submitted, done uint64
}

// Waiter waits for a write.
type Waiter interface {
	// Written is called on the loop when the write is done; it is durable if it was synced.
	Written()
}

// Then adapts a function to a Waiter.
type Then func()

// Written calls the function.
func (f Then) Written() { f() }

// Done is the message that reports a write to the node's inbox, which passes it to Disk.Finish.
type Done struct {
	waiters []Waiter
	number  uint64 // of the write; 0 if it has none
	err     error
}

// NewDisk returns the Disk of a node.
func NewDisk(node *shared.Node) *Disk { return &Disk{node: node} }

// Add appends operations to the write of this pass. w may be nil.
func (d *Disk) Add(ops []rows.Op, sync bool, w Waiter) {
	if d.write == nil {
		d.write = &rows.Write{}
	}
	d.write.Ops = append(d.write.Ops, ops...)
	d.write.Sync = d.write.Sync || sync
	if w != nil {
		d.waiters = append(d.waiters, w)
	}
}

// Pending reports whether this pass has a write.
func (d *Disk) Pending() bool { return d.write != nil }

// Next is the number that the write of this pass gets.
func (d *Disk) Next() uint64 { return d.submitted + 1 }

// Newest is the number of the newest write that is or will be submitted.
func (d *Disk) Newest() uint64 {
	if d.write != nil {
		return d.Next()
	}
	return d.submitted
}

// IsDone reports whether the write with a number is done.
func (d *Disk) IsDone(number uint64) bool { return d.done >= number }

// Submit hands the write of this pass to the store.
func (d *Disk) Submit() {
	if d.write == nil || d.node.Silenced.Load() {
		return
	}
	w, done := d.write, &Done{waiters: d.waiters}
	d.write, d.waiters = nil, nil
	if d.node.Planted("ack-before-fsync") {
		w.Sync = false
		d.node.Cfg.System.Root.Send(d.node.Inbox, done)
		done = &Done{}
	}
	if _, ok := d.node.Cfg.Store.(rows.Splicer); !ok {
		join(w.Ops)
	}
	d.submitted++
	w.Done = d.notify(done)
	done.number = d.submitted
	d.node.At("replica.beforeSubmit")
	d.node.Cfg.Store.Submit(w)
	d.node.At("replica.afterSubmit")
}

// join copies the splices of operations into their values.
func join(ops []rows.Op) {
	for i := range ops {
		if op := &ops[i]; op.Splice != nil {
			op.Value = slices.Concat(op.Parts())
			op.Splice = nil
		}
	}
}

// SubmitBulk submits a bulk after the writes of this pass so far.
func (d *Disk) SubmitBulk(b rows.Bulk) {
	d.Submit()
	if d.node.Silenced.Load() {
		b.Discard()
		return
	}
	b.Submit()
}

// Notify returns the callback for a write that bypasses the pass, such as a part of a bulk.
func (d *Disk) Notify(waiters ...Waiter) func(error) { return d.notify(&Done{waiters: waiters}) }

func (d *Disk) notify(done *Done) func(error) {
	system, inbox := d.node.Cfg.System, d.node.Inbox
	return func(err error) {
		done.err = err
		system.Root.Send(inbox, done)
	}
}

// Background runs its first function on another goroutine, and then its second function on the
// loop, even if the replica that asked has stopped.
func (d *Disk) Background(read, then func()) {
	done := d.Notify(Then(then))
	d.node.Cfg.Background(func() {
		read()
		done(nil)
	})
}

// Finish notifies the waiters of a write. It returns false once the store has failed.
func (d *Disk) Finish(done *Done) bool {
	if done.number > 0 {
		d.done = done.number
	}
	if d.node.Silenced.Load() {
		return false
	}
	if done.err != nil && !d.node.Planted("fsync-retried") {
		d.node.Silenced.Store(true)
		d.node.Cfg.Fatal(done.err)
		return false
	}
	for _, w := range done.waiters {
		w.Written()
	}
	return true
}
