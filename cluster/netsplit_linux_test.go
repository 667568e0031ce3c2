package cluster

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const (
	splitPartitions = 16
	// convergeWithin is what a healed cluster may take until everybody serves
	// everything; refuseWithin bounds a refusal, and a served call, in a cut cluster
	// that had settleWithin to notice.
	convergeWithin = 10 * time.Second
	settleWithin   = 4 * time.Second
	refuseWithin   = 2 * time.Second
)

// answer is what became of one call over HTTP.
type answer struct {
	status  int // 0: none came
	problem api.Problem
	body    []byte
	took    time.Duration
}

// served says that the call ran; refused that it did not and will not; neither: nobody
// knows.
func (a answer) served() bool { return a.status == http.StatusOK }

func (a answer) refused() bool {
	return a.problem.Code == "unavailable" || a.problem.Code == "overloaded" || a.problem.Code == "not_ready"
}

// post calls at node i.
func post(client *http.Client, i int, path, body, idempotency string) answer {
	began := time.Now()
	request, err := http.NewRequest(http.MethodPost, fmt.Sprintf("http://%s:7420/v1/%s", address(i), path), strings.NewReader(body))
	if err != nil {
		return answer{}
	}
	if idempotency != "" {
		request.Header.Set("Idempotency-Key", idempotency)
	}
	response, err := client.Do(request)
	if err != nil {
		// Even where nobody listens: the client may have tried before.
		return answer{took: time.Since(began)}
	}
	defer response.Body.Close()
	a := answer{status: response.StatusCode}
	a.body, err = io.ReadAll(response.Body)
	if err != nil {
		return answer{took: time.Since(began)}
	}
	a.took = time.Since(began)
	if a.status != http.StatusOK {
		_ = json.Unmarshal(a.body, &a.problem) // what is none has no code
	}
	return a
}

// receipts are what writers were told.
type receipts struct {
	mu      sync.Mutex
	added   map[string]int64 // by key
	unknown []receipt
	refused int
	served  int
	longest time.Duration // of those that were served
}

type receipt struct{ key, idempotency string }

// write adds to counters at one node until stop is closed.
func (r *receipts) write(i int, stop <-chan struct{}) {
	client := &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	for n := 0; ; n++ {
		select {
		case <-stop:
			return
		default:
		}
		one := receipt{fmt.Sprintf("writer%d-%d", i, n%100), fmt.Sprintf("%d/%d", i, n)}
		a := post(client, i, "actors/counter/"+one.key+"/Add", `{"delta":1}`, one.idempotency)
		r.mu.Lock()
		switch {
		case a.served():
			r.added[one.key]++
			r.served++
			r.longest = max(r.longest, a.took)
		case a.refused():
			r.refused++
		default:
			r.unknown = append(r.unknown, one)
		}
		r.mu.Unlock()
		if !a.served() {
			pause := time.NewTimer(20 * time.Millisecond) // a client that is refused does not hammer
			<-pause.C
		}
	}
}

// settle asks what became of the calls of which nobody knew, and compares every
// counter with its receipts.
func (r *receipts) settle(t *testing.T) {
	t.Helper()
	client := &http.Client{Timeout: 10 * time.Second}
	committed := 0
	for _, one := range r.unknown {
		a := post(client, 1, "outcome/counter/"+one.key+"?method=Add", "", one.idempotency)
		var view api.OutcomeView
		if err := json.Unmarshal(a.body, &view); err != nil || !slices.Contains([]string{"committed", "fenced"}, view.State) {
			t.Errorf("the outcome of %v: %d %s", one, a.status, a.body)
			continue
		}
		if view.State == "committed" {
			committed++
			r.added[one.key]++
		}
	}
	for key, want := range r.added {
		a := post(client, 2, "actors/counter/"+key+"/Get", "{}", "")
		var got counterpb.Count
		if err := protojson.Unmarshal(a.body, &got); err != nil || a.status != http.StatusOK {
			t.Errorf("read %s: %d %s", key, a.status, a.body)
		} else if got.GetValue() != want {
			t.Errorf("%s is %d, and %d additions took effect", key, got.GetValue(), want)
		}
	}
	t.Logf("%d additions acknowledged, the slowest after %v, %d refused, %d unknown of which %d took effect; %d counters compared",
		r.served, r.longest.Round(time.Millisecond), r.refused, len(r.unknown), committed, len(r.added))
	if r.served == 0 || len(r.added) == 0 {
		t.Error("nothing was written; the test shows nothing")
	}
}

// split is one way to cut the nodes apart.
type split struct {
	name string
	ways []way
	// groups hear each other within.
	groups [][]int
}

func splits() []split {
	all := []int{1, 2, 3, 4, 5}
	others := all[1:]
	var deaf, mute []way
	for _, i := range others {
		mute = append(mute, way{1, i})
		deaf = append(deaf, way{i, 1})
	}
	return []split{
		{"3|2", apart([]int{1, 2, 3}, []int{4, 5}), [][]int{{1, 2, 3}, {4, 5}}},
		{"2|2|1", apart([]int{1, 4}, []int{2, 5}, []int{3}), [][]int{{1, 4}, {2, 5}, {3}}},
		{"one is not heard", mute, [][]int{{1}, others}},
		{"one hears nobody", deaf, [][]int{{1}, others}},
		// A third node passes on what these two cannot say to each other.
		{"one pair, both ways", []way{{1, 2}, {2, 1}}, [][]int{all}},
		{"one pair, one way", []way{{1, 2}}, [][]int{all}},
	}
}

// TestSplitsOfProcesses cuts five real processes apart while they are written to. Where
// a majority of a partition's copies is, it serves; elsewhere it is refused, quickly
// and clearly; after the cut everybody serves everything within seconds; and in the end
// every counter is what its receipts say.
func TestSplitsOfProcesses(t *testing.T) {
	l, inside := inRouter(t)
	if !inside {
		return
	}
	l.start(t, testkit.Build(t, "cmd/ringmaster"), "--partitions", fmt.Sprint(splitPartitions))
	probes := probeKeys()
	if took, ok := converged(probes, 60*time.Second); !ok {
		t.Fatalf("no cluster that serves after %v", took)
	}
	r := &receipts{added: map[string]int64{}}
	stop := make(chan struct{})
	var writers sync.WaitGroup
	for i := 1; i <= netnsNodes; i++ {
		writers.Go(func() { r.write(i, stop) })
	}
	for _, s := range splits() {
		t.Run(s.name, func(t *testing.T) {
			heal := l.cut(t, s.ways)
			s.probe(t, probes)
			heal()
			took, ok := converged(probes, 3*convergeWithin)
			t.Logf("%v after the cut was healed everybody served everything", took.Round(10*time.Millisecond))
			if !ok || took > convergeWithin {
				t.Errorf("it took %v until everybody served everything (%v), want at most %v", took, ok, convergeWithin)
			}
		})
	}
	close(stop)
	writers.Wait()
	r.settle(t)
}

// probeKeys gives a key of each partition.
func probeKeys() map[uint64]string {
	keys := map[uint64]string{}
	for n := 0; len(keys) < splitPartitions; n++ {
		key := fmt.Sprintf("probe%d", n)
		if p := ring.Partition("counter", key, splitPartitions); keys[p] == "" {
			keys[p] = key
		}
	}
	return keys
}

// each calls every partition at every node at once.
func each(probes map[uint64]string, atMost time.Duration, visit func(i int, partition uint64, a answer)) {
	client := &http.Client{Timeout: atMost, Transport: &http.Transport{MaxIdleConnsPerHost: 32}}
	defer client.CloseIdleConnections()
	var mu sync.Mutex
	var all sync.WaitGroup
	for i := 1; i <= netnsNodes; i++ {
		for p, key := range probes {
			all.Go(func() {
				a := post(client, i, "actors/counter/"+key+"/Add", `{"delta":1}`, "")
				mu.Lock()
				defer mu.Unlock()
				visit(i, p, a)
			})
		}
	}
	all.Wait()
}

// converged waits until everybody serves everything.
func converged(probes map[uint64]string, atMost time.Duration) (took time.Duration, ok bool) {
	began := time.Now()
	for {
		failed := 0
		each(probes, time.Second, func(_ int, _ uint64, a answer) {
			if !a.served() {
				failed++
			}
		})
		took = time.Since(began)
		if failed == 0 || took > atMost {
			return took, failed == 0
		}
	}
}

// probe calls everything everywhere until all is as it should be, and then once more.
func (s split) probe(t *testing.T, probes map[uint64]string) {
	t.Helper()
	copies := copiesOf(t)
	began := time.Now()
	for wrong := 1; wrong > 0 && time.Since(began) < settleWithin; {
		wrong = 0
		each(probes, refuseWithin, func(i int, p uint64, a answer) {
			if s.misplaced(i, copies[p], a) != "" {
				wrong++
			}
		})
	}
	settled := time.Since(began)
	served, refused := 0, 0
	slowest := time.Duration(0)
	said := ""
	each(probes, 2*refuseWithin, func(i int, p uint64, a answer) {
		if wrong := s.misplaced(i, copies[p], a); wrong != "" {
			t.Errorf("partition %d (copies on %v) at n%d: %s: %d %s %q after %v",
				p, copies[p], i, wrong, a.status, a.problem.Code, a.problem.Message, a.took)
		}
		if a.served() {
			served++
		} else {
			refused++
			said = a.problem.Message
		}
		slowest = max(slowest, a.took)
	})
	t.Logf("settled after %v: %d calls served, %d refused, the slowest answer after %v; for example %q",
		settled.Round(10*time.Millisecond), served, refused, slowest.Round(time.Millisecond), said)
}

// misplaced says what is wrong about an answer of node i about a partition; nothing if
// it is as it should be.
func (s split) misplaced(i int, copies []int, a answer) string {
	group := s.groups[slices.IndexFunc(s.groups, func(g []int) bool { return slices.Contains(g, i) })]
	here := 0
	for _, c := range copies {
		if slices.Contains(group, c) {
			here++
		}
	}
	majority := 2*here > len(copies)
	switch {
	case !a.served() && !a.refused():
		return "neither served nor refused"
	case a.took > refuseWithin:
		return "slow"
	case a.refused() && a.problem.Message == "":
		return "refused without a word"
	case a.served() && !majority:
		return "served without a majority"
	case a.refused() && majority:
		return "refused within the majority"
	}
	return ""
}

// copiesOf gives the nodes that hold each partition, by number.
func copiesOf(t *testing.T) map[uint64][]int {
	t.Helper()
	response, err := http.Get(fmt.Sprintf("http://%s:7420/v1/ring", address(1)))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var view api.RingView
	if err := json.NewDecoder(response.Body).Decode(&view); err != nil {
		t.Fatal(err)
	}
	copies := map[uint64][]int{}
	for _, p := range view.Partitions {
		for _, name := range p.Replicas {
			var i int
			if _, err := fmt.Sscanf(name, "n%d", &i); err != nil {
				t.Fatalf("copy of partition %d on %q", p.ID, name)
			}
			copies[p.ID] = append(copies[p.ID], i)
		}
	}
	return copies
}
