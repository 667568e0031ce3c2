// Package memory divides a node's memory budget among its parts, and shrinks them while the Go heap is too full.
// It also sets the garbage collector's limits.
package memory

import (
	"cmp"
	"fmt"

	"github.com/ringmaster/ringmaster/internal/machine"
)

const (
	// Min is the smallest budget. Below it, an idle node would fill most of its heap.
	Min = 256 << 20
	// program is what the binary's pages and the threads take.
	program = 48 << 20
	// heapMin is the heap of the smallest budget, rounded down.
	heapMin = 128 << 20
	// sharedMax is the largest budget that parts are sized for when no memory is reserved for the node: other
	// programs may need the rest of the machine.
	sharedMax = 2 << 30
	// memTables is how many memtables the store has at most.
	memTables = 4
	// memTableMax is the size above which memtables make writes no cheaper, and restarts slower.
	memTableMax = 64 << 20
	// liveQuery is the heap that one live query needs, including the garbage collector's headroom.
	liveQuery = 24 << 10
	// link is the heap that an idle link of a Go client needs.
	link = 40 << 10
)

// Sources of a budget.
const (
	// Configured is a budget from --memory or cluster.Config. One above the control group's limit is ignored.
	Configured = "configured"
	// Cgroup is four fifths of the control group's limit. The kernel charges socket buffers and
	// unwritten file pages to the group too.
	Cgroup = "cgroup"
	// Machine is half of the machine's memory.
	Machine = "machine"
	// Assumed is the budget on systems whose memory is unknown. The Go heap then has no limit.
	Assumed = "assumed"
)

// Request holds the sizes that the operator has set. Zero fields follow from the others.
type Request struct{ Budget, MemTable, Cache int }

// Plan is a budget and its division. All sizes are in bytes.
type Plan struct {
	Budget int
	// Source is where Budget comes from, such as Cgroup.
	Source string
	// Available is the memory of the machine or its control group; 0: unknown.
	Available int

	// MemTable and Cache size the store.
	MemTable, Cache int
	// Outside is what the process takes outside the Go runtime: the program, and with cgo the store.
	Outside int
	// Margin covers the garbage collector's delay, since its limit is soft.
	Margin int

	// The others are parts of the heap. They are rarely all full at once. If they leave the garbage
	// collector too little headroom, the Governor shrinks them.
	Activations, Unwritten, Calls, Watches, LivePolls, PeerQueue, Tasks, Sessions, Sends, IdleConnections int
	// Requests is for requests that are still arriving; see api.Limits.RequestBytes.
	Requests int
	// Links counts the connections of Go clients.
	Links int
	// LiveQueries is a count, and LiveHeap the heap for live queries and their connections.
	LiveQueries, LiveHeap int
}

// Check returns an error if the budget is too small.
func (r Request) Check() error {
	if r.Budget == 0 {
		return nil
	}
	if r.Budget < Min {
		return fmt.Errorf("is %s; the minimum is %s", Format(r.Budget), Format(Min))
	}
	if p := r.divide(r.Budget, Configured, 0); p.heapWithin(r.Budget) < heapMin {
		return fmt.Errorf("is %s, too little for memtables of %s and a cache of %s; raise it, or lower MemTableBytes and CacheBytes",
			Format(r.Budget), Format(p.MemTable), Format(p.Cache))
	}
	return nil
}

// CheckLimit returns an error if the control group's limit is below the smallest budget. The kernel would kill a node under load.
func CheckLimit() error {
	_, limit, _ := machine.MemoryLimits() // zero if it is unknown
	return checkLimit(size(limit))
}

func checkLimit(limit int) error {
	if limit == 0 || limit >= Min {
		return nil
	}
	return fmt.Errorf("the memory limit of this container or service (cgroup) is %s, but a node needs at least %s; raise it to %s or more",
		Format(limit), Format(Min), Format(Min/4*5))
}

// Plan divides the budget, which defaults to a share of what the machine allows.
func (r Request) Plan() Plan {
	total, limit, _ := machine.MemoryLimits() // zeros if they are unknown
	return r.planFor(size(total), size(limit), size(uint64(goLimit)))
}

// size converts to an int, which may have 32 bits.
func size(bytes uint64) int { return int(min(bytes, uint64(^uint(0)>>1))) }

// planFor plans for the machine's memory, the control group's limit and GOMEMLIMIT; 0 means none.
func (r Request) planFor(total, limit, goLimit int) Plan {
	budget, source := r.Budget, Configured
	switch {
	case budget > 0 && (limit == 0 || budget <= limit):
	case limit > 0:
		budget, source = limit/5*4, Cgroup
	case total > 0:
		budget, source = total/2, Machine
	default:
		budget = size(sharedMax)
		source = Assumed
	}
	p := r.divide(max(wholeMiB(budget), Min), source, goLimit)
	p.Available = cmp.Or(limit, total)
	return p
}

func (r Request) divide(budget int, source string, goLimit int) Plan {
	sized := budget
	if source == Machine {
		sized = min(budget, size(sharedMax))
	}
	if goLimit > 0 && source != Configured {
		// The heap is about two thirds of a budget.
		sized = max(min(sized/3, goLimit/2)*3, Min)
	}
	p := Plan{
		Budget: budget, Source: source, Outside: program, Margin: budget / 16,
		MemTable: cmp.Or(r.MemTable, min(wholeMiB(sized/32), memTableMax)), Cache: cmp.Or(r.Cache, wholeMiB(sized/16)),
	}
	heap := p.heapWithin(sized)
	if storeInHeap { // GOMEMLIMIT then covers the store too
		goLimit = max(goLimit-p.store(), min(goLimit, 1))
	} else {
		p.Outside += p.store()
	}
	if goLimit > 0 {
		heap = min(heap, goLimit)
	}
	heap = max(heap, heapMin)
	p.Activations = wholeMiB(heap / 3)
	p.Unwritten = wholeMiB(heap / 16)
	p.Tasks = wholeMiB(heap / 8)
	p.Sessions = wholeMiB(heap / 16)
	p.Sends = wholeMiB(heap / 8)
	p.IdleConnections = wholeMiB(heap / 4)
	p.Requests = wholeMiB(heap / 6)
	p.Links = min(heap/2/link, 4096)
	p.Calls = wholeMiB(heap / 16)
	p.Watches = min(wholeMiB(heap/32), 16<<20)
	p.LivePolls = min(wholeMiB(heap/8), 128<<20)
	// The queue must take the largest message, of 16 MiB, behind others.
	p.PeerQueue = min(max(wholeMiB(heap/10), 24<<20), 64<<20)
	p.LiveHeap = heap
	if goLimit == 0 { // their count is modest already on a shared machine
		p.LiveHeap = max(heap, p.heapWithin(budget))
	}
	p.LiveQueries = min(heap/liveQuery/1000*1000, 50_000)
	return p
}

func (p Plan) store() int { return p.Cache + memTables*p.MemTable }

// heapWithin is what a budget leaves after the program, the store and the margin.
func (p Plan) heapWithin(budget int) int { return budget - program - p.store() - budget/16 }

// GoLimit is the memory that the Go runtime may take while the rest of the process takes outside bytes.
func (p Plan) GoLimit(outside int) int {
	return max(p.Budget-p.Margin-max(p.Outside, outside), heapMin)
}

func wholeMiB(bytes int) int { return bytes >> 20 << 20 }

// Format returns a size as --memory accepts it, rounded up to MiB.
func Format(bytes int) string {
	switch {
	case bytes < 1<<20:
		return fmt.Sprintf("%dB", bytes)
	case bytes%(1<<30) == 0:
		return fmt.Sprintf("%dGiB", bytes>>30)
	}
	return fmt.Sprintf("%dMiB", (bytes-1)>>20+1)
}
