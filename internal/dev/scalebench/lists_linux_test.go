package scalebench

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/examples/orders/orderspb"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/messages"
)

var listers = flag.Int("listers", 16, "callers that read pages in the benchmarks of lists")

const pageLength, customers = 20, 500

// pageKind draws queries of one form. Each must find length actors.
type pageKind struct {
	name   string
	length int
	draw   func() actors.ListQuery
}

func newestOrders(where string) actors.ListQuery {
	return actors.ListQuery{Kind: "purchase", Where: where, Descending: true, States: true, Limit: pageLength}
}

var newest = pageKind{"newest", pageLength, func() actors.ListQuery { return newestOrders("status = STATUS_OPEN") }}

// ofCustomers is the page of a feed: the newest orders of some random customers.
func ofCustomers(count int) pageKind {
	return pageKind{fmt.Sprint("in-", count), pageLength, func() actors.ListQuery {
		names := make([]string, count)
		for i, customer := range rand.Perm(customers)[:count] {
			names[i] = "c" + strconv.Itoa(customer)
		}
		where, _ := actors.Where("customer in ?", names) // an empty filter fails the benchmark
		return newestOrders(where)
	}}
}

// BenchmarkLists measures pages of 20 orders with their states. CPU time covers the nodes and the Go client.
func BenchmarkLists(b *testing.B) {
	const few, many = 5000, 20_000
	n := start(b, cluster.DefaultPartitions)
	n.placeOrders(0, few)
	n.reportPages(newest, ofCustomers(100))
	n.placeOrders(few, many)
	n.reportPages(pageKind{"last-page", pageLength, func() actors.ListQuery {
		q := newest.draw()
		q.Offset = many - pageLength
		return q
	}}, pageKind{"total", pageLength, func() actors.ListQuery {
		q := newest.draw()
		q.WithTotal = true
		return q
	}})
}

// BenchmarkListPartitions compares the newest orders in 1,024 partitions with those in 32.
func BenchmarkListPartitions(b *testing.B) {
	with := func(partitions int) func() float64 {
		return func() float64 {
			n := start(b, partitions)
			n.placeOrders(0, 5000)
			s, _ := n.readPages(newest)
			n.check(n.Close())
			return s.PerSecond()
		}
	}
	compare(b, "pages/s", with(32), with(1024))
}

// BenchmarkListsBesideWrites places new orders as fast as the callers can, first alone, and then while the newest ones are listed.
func BenchmarkListsBesideWrites(b *testing.B) {
	n := start(b, cluster.DefaultPartitions)
	n.placeOrders(0, 5000)
	c := n.dial()
	defer c.Close()
	writes := load.New(b.Context(), func(err error) { n.failed.CompareAndSwap(nil, &err) })
	defer writes.Stop(b.Context())
	for range n.callers {
		writes.Chain(func(done func(error)) {
			c.Go(placeCall(rand.Int()), func(reply *messages.Reply) { done(actors.FromReply(reply)) })
		})
	}
	writes.Wait(*warmup)
	b.ReportMetric(writes.Measure(*duration).PerSecond(), "alone-writes/s")
	var pages load.Sample
	b.ReportMetric(writes.During(func() { pages, _ = n.readPages(newest) }).PerSecond(), "beside-writes/s")
	b.ReportMetric(pages.PerSecond(), "pages/s")
	b.ReportMetric(pages.Millis(99), "page-p99-ms")
	// Without further pages, the writes still keep the cached list current.
	b.ReportMetric(writes.Measure(*duration).PerSecond(), "after-writes/s")
	n.checkLoad()
}

// listRecords is the step of BenchmarkSize that reads scattered pages, and the highest numbers. The first measurement of each
// form starts with nothing in the cache.
func (r *sizeRun) listRecords() {
	count := r.progress.Records
	kinds := []pageKind{{"keys", pageLength, func() actors.ListQuery {
		return actors.ListQuery{Kind: "record", After: fmt.Sprintf("%016x", rand.Uint64N(15<<60)), States: true, Limit: pageLength}
	}}}
	if indexDeclared() {
		kinds = append(kinds, pageKind{"one-match", 1, func() actors.ListQuery {
			return actors.ListQuery{Kind: "record", Where: fmt.Sprint("version = ", rand.IntN(count)), States: true, Limit: pageLength}
		}}, pageKind{"highest", pageLength, func() actors.ListQuery {
			return actors.ListQuery{Kind: "record", Where: "version >= 0", Descending: true, States: true, Limit: pageLength}
		}})
	}
	disk := func() int64 { return allocated(r.path("n1", "data")) / mib }
	before := disk()
	for _, kind := range kinds {
		for round := range *runs {
			s, cpu := r.readPages(kind)
			fmt.Printf("%s, round %d: %.0f pages/s, %.2f ms of CPU each, p99 %.1f ms\n",
				kind.name, round+1, s.PerSecond(), s.MicrosPerCall(cpu)/1000, s.Millis(99))
		}
	}
	fmt.Printf("n1 had %d MiB before the lists, and has %d MiB\n", before, disk())
}

func placeCall(number int) *messages.Call {
	payload, _ := proto.Marshal(&orderspb.PlaceRequest{Customer: "c" + strconv.Itoa(number%customers), Cents: 1})
	return &messages.Call{
		Kind: "purchase", Key: "o" + strconv.Itoa(number), Method: "Place", Payload: payload, TimeoutMs: uint32(callLimit.Milliseconds()),
	}
}

// placeOrders places the orders with from <= number < to.
func (n *nodes) placeOrders(from, to int) {
	n.callEach(to-from, valueBytes, func(i int) *messages.Call { return placeCall(from + i) })
	c := n.dial()
	defer c.Close()
	n.until("the indexes", time.Minute, func() bool {
		indexes, err := c.Indexes(n.b.Context(), "purchase")
		return err == nil && !slices.ContainsFunc(indexes, func(x directory.Index) bool { return x.State != directory.IndexReady })
	})
}

func (n *nodes) reportPages(kinds ...pageKind) {
	for _, kind := range kinds {
		s, cpu := n.readPages(kind)
		n.b.ReportMetric(s.PerSecond(), kind.name+"-pages/s")
		n.b.ReportMetric(s.MicrosPerCall(cpu)/1000, kind.name+"-cpu-ms")
	}
}

// readPages reads pages from several callers, and returns the CPU time of the nodes and of this process.
func (n *nodes) readPages(kind pageKind) (load.Sample, time.Duration) {
	c := n.dial()
	defer c.Close()
	l := load.New(n.b.Context(), func(err error) { n.failed.CompareAndSwap(nil, &err) })
	for range *listers {
		l.Go(func() error { return readPage(n.b.Context(), c, kind) })
	}
	cpu := func() time.Duration {
		own, err := load.UsageOf(os.Getpid())
		n.check(err)
		return own.CPU + n.cpu()
	}
	l.Wait(*warmup)
	before := cpu()
	s := l.Measure(*duration)
	used := cpu() - before
	l.Stop(n.b.Context())
	n.checkLoad()
	return s, used
}

func readPage(ctx context.Context, c *client.Client, kind pageKind) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	page, err := c.ListActors(ctx, kind.draw())
	if err == nil && len(page.Actors) != kind.length {
		return fmt.Errorf("a page of the form %s has %d actors, want %d", kind.name, len(page.Actors), kind.length)
	}
	return err
}
