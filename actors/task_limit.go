package actors

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// TaskLimit limits the attempts of a task in the whole cluster, also through failovers; see [Limit] and
// [LimitBy]. A task that waits for a limit has no slot on its node, and its timeout has not begun. The limit
// is not stored: a new version of the program applies its own limit to open tasks.
//
// Under a Rate, attempts start in bursts of at most 100 ms. Under a Concurrency, a function counts until it returns,
// also after its timeout or cancellation, and while it waits for a workflow.
type TaskLimit struct {
	// Rate is how many attempts may start in any period of the length Per; 0 means no limit. Retries count too.
	// The starts are spread evenly, so the rate must be at least one attempt an hour.
	Rate int
	// Per is a second or more; 0 means one second.
	Per time.Duration
	// Concurrency is how many attempts may run at a time; 0 means no limit.
	Concurrency int
}

// Limit limits all attempts of a task together. It is an option of [Define], beside the task's [Do].
//
//	actors.Limit(Charge, actors.TaskLimit{Rate: 200, Per: time.Second, Concurrency: 50})
func Limit[Req, Rep proto.Message](task Task[Req, Rep], limit TaskLimit) Option {
	return option(func(b *Behavior) { b.setLimit(&b.limitsOf(task.kind, task.name).All, task.name, limit) })
}

// LimitBy limits the attempts of a task that have the same key, such as a customer. A task may have both
// a [Limit] and a LimitBy.
//
//	actors.LimitBy(Charge, (*pb.ChargeRequest).GetCustomer, actors.TaskLimit{Concurrency: 2})
//
// key must be fast, and depend only on the request. It runs outside of turns, concurrently, and at least once
// before each attempt. If it panics, the node logs the error and uses the empty key.
// After a failover it runs for all waiting tasks; a slow key delays only the tasks of this name.
//
// The cluster counts up to 100,000 keys of a task at a time, and further keys wait. It forgets a key that has been
// idle for 1.3 s plus Per / Rate.
func LimitBy[Req, Rep proto.Message](task Task[Req, Rep], key func(msg Req) string, limit TaskLimit) Option {
	return option(func(b *Behavior) {
		if key == nil {
			programmerError(b.kind, "the key function of task %s is nil", task)
		}
		limits := b.limitsOf(task.kind, task.name)
		request := definedType[Req](b.kind, "the request of "+task.name)
		b.setLimit(&limits.ByKey, task.name, limit)
		limits.Key = func(payload []byte) (_ string, err error) {
			defer func() {
				if p := recover(); p != nil {
					err = fmt.Errorf("the key function panicked: %v", p)
				}
			}()
			req := request.New().Interface()
			if err := protocol.DecodeStored(payload, req); err != nil {
				return "", fmt.Errorf("the stored request is not a %s: %s", request.Descriptor().FullName(), plainText(err))
			}
			return key(req.(Req)), nil
		}
	})
}

// limitsOf returns the limits of a task, which a later option may define.
func (b *Behavior) limitsOf(kind, name string) *attempt.Limits {
	if kind != b.kind {
		programmerError(b.kind, "the task %s.%s belongs to another kind", kind, name)
	}
	if b.limits == nil {
		b.limits = map[string]*attempt.Limits{}
	}
	if b.limits[name] == nil {
		b.limits[name] = &attempt.Limits{}
	}
	return b.limits[name]
}

func (b *Behavior) setLimit(to *attempt.Limit, name string, limit TaskLimit) {
	if err := attempt.Limit(limit).Check(); err != nil {
		programmerError(b.kind, "the limit of task %s: %v", name, err)
	}
	if *to != (attempt.Limit{}) {
		programmerError(b.kind, "task %s may have one Limit and one LimitBy", name)
	}
	if limit.Rate > 0 && limit.Per == 0 {
		limit.Per = time.Second
	}
	*to = attempt.Limit(limit)
}

// bindLimits gives the tasks their limits.
func (b *Behavior) bindLimits() {
	for _, name := range slices.Sorted(maps.Keys(b.limits)) {
		if b.tasks[name] == nil {
			programmerError(b.kind, "task %s has a limit, but no function; add actors.Do", name)
		}
		b.tasks[name].Limits = b.limits[name]
	}
}
