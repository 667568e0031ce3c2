package cluster

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

type (
	gossipText = *wrapperspb.StringValue
	neighborTx = *actors.Tx[gossipText]
)

var (
	// neighborDo takes a verb, a space and a text.
	neighborDo      = actors.NewCommand[gossipText, gossipText]("person", "Do")
	neighborHear    = actors.NewInternalCommand[gossipText, gossipText]("person", "Hear")
	neighborNoticed = actors.NewInternalCommand[*actors.Notice, gossipText]("person", "Noticed")
	neighborHeard   = actors.NewQuery[gossipText, gossipText]("person", "Heard")
	street          = actors.NewTopic[gossipText]("street")
	houseNumber     = actors.NewDerived(strconv.Atoi)
)

// neighbors is a cluster of people whose state is all that they have heard. Until cure, "deaf" fails to hear
// anything but "LOUD", "nervous" panics, and "slow" takes until then.
type neighbors struct {
	*eraser
	cured atomic.Bool
	wake  chan struct{}
}

func startNeighbors(t *testing.T, change func(*Config)) *neighbors {
	n := &neighbors{wake: make(chan struct{})}
	n.eraser = startEraser(t, 1, func(cfg *Config) {
		cfg.Behaviors = []*actors.Behavior{n.behavior()}
		change(cfg)
	})
	t.Cleanup(n.cure)
	waitFor(t, "feature level 5", func() bool { return ring.Finalized(n.Node("n1").engine.Table()) > ring.Level4 })
	return n
}

func (n *neighbors) cure() {
	if !n.cured.Swap(true) {
		close(n.wake)
	}
}

func (n *neighbors) behavior() *actors.Behavior {
	return actors.Define("person", actors.TurnLimit(time.Hour),
		actors.On(neighborDo, onNeighborDo),
		actors.On(neighborHear, func(tx neighborTx, m gossipText) (gossipText, error) {
			if tx.Actor().Key == "deaf" && m.GetValue() != "LOUD" && !n.cured.Load() {
				return nil, errors.New("it can't hear")
			}
			if tx.Actor().Key == "nervous" && !n.cured.Load() {
				panic("it is startled")
			}
			if tx.Actor().Key == "slow" {
				<-n.wake
			}
			tx.State.Value += m.GetValue()
			return nil, nil
		}),
		actors.On(neighborNoticed, func(tx neighborTx, notice *actors.Notice) (gossipText, error) {
			tx.State.Value += notice.GetCause()
			return nil, nil
		}),
		actors.Read(neighborHeard, func(v actors.View[gossipText], _ gossipText) (gossipText, error) { return v.State, nil }),
	)
}

func onNeighborDo(tx neighborTx, m gossipText) (gossipText, error) {
	switch verb, text, _ := strings.Cut(m.GetValue(), " "); verb {
	case "subscribe":
		street.Subscribe(tx, neighborHear)
	case "publish":
		for word := range strings.FieldsSeq(text) {
			street.Publish(tx, wrapperspb.String(word))
		}
	case "watch":
		neighborHear.Send(tx, text, wrapperspb.String("start"))
		tx.Watch(actors.ActorID{Kind: "person", Key: text}, neighborNoticed)
		neighborHear.Send(tx, text, wrapperspb.String("ed"))
	case "ask":
		reply := neighborHeard.Ask(tx, text, nil).Get()
		_, err := houseNumber.Get(tx, "7")
		return reply, err
	}
	return nil, nil
}

func (n *neighbors) do(key, request string) {
	n.t.Helper()
	_, err := neighborDo.Call(within(n.t, patience), n.Node("n1").Client(), key, wrapperspb.String(request))
	n.must(err)
}

func (n *neighbors) awaitHeard(key, want string) {
	n.t.Helper()
	for heard := ""; heard != want; {
		more := func(got gossipText) bool { return got.GetValue() != heard }
		got, err := neighborHeard.WaitUntil(within(n.t, patience), n.Node("n1").Client(), key, nil, more)
		heard = got.GetValue()
		if err != nil || !strings.HasPrefix(want, heard) {
			n.t.Fatalf("%s has heard %q, want %q: %v", key, heard, want, err)
		}
	}
}

func (n *neighbors) awaitTopic(want apitypes.TopicView) (view apitypes.TopicsView) {
	n.t.Helper()
	want.Name = street.String()
	waitFor(n.t, fmt.Sprintf("the topic %+v", want), func() bool {
		n.request(http.MethodGet, apitypes.TopicsPath+"?name=street", "", http.StatusOK, &view)
		return view.Total == 1 && view.Topics[0] == want
	})
	return view
}

// The subscribers share one stream of sends. Each round exceeds its widest window, of 128 sends.
func TestSubscriberDelaysNoOther(t *testing.T) {
	t.Parallel()
	for _, laggard := range []string{"deaf", "nervous", "slow"} {
		runInVirtualTime(t, laggard, func(t *testing.T) {
			n := startNeighbors(t, func(cfg *Config) { cfg.Partitions, cfg.ReplicaLimits.SendWindow = 1, 8 })
			n.do(laggard, "subscribe")
			n.do("keen", "subscribe")
			var all string
			for range 3 {
				n.do("crier", "publish "+strings.Repeat("a b c d e ", 30))
				all += strings.Repeat("abcde", 30)
				n.awaitHeard("keen", all)
			}
			total := uint64(len(all))
			view := n.awaitTopic(apitypes.TopicView{Subscribers: 2, Behind: 1, Published: total, Stored: total})
			if s := view.Subscribers[0]; s.Actor != "person/"+laggard || s.Lag != total {
				t.Errorf("the first subscriber is %+v, want the laggard", s)
			}
			n.cure()
			n.awaitTopic(apitypes.TopicView{Subscribers: 2, Published: total})
			n.awaitHeard(laggard, all)
		})
	}
}

func (n *neighbors) awaitFailing(want uint64) {
	n.t.Helper()
	waitFor(n.t, fmt.Sprint(want, " failing messages"), func() bool {
		var view apitypes.FailingView
		n.request(http.MethodGet, apitypes.FailingPath, "", http.StatusOK, &view)
		return view.Total == want && (want == 0 || view.Work[0].Attempts > 1)
	})
}

func TestDiscardingAllIncludesTheLagOfASubscriber(t *testing.T) {
	inVirtualTime(t, testDiscardingAllIncludesTheLagOfASubscriber)
}

func testDiscardingAllIncludesTheLagOfASubscriber(t *testing.T) {
	n := startNeighbors(t, func(*Config) {})
	n.do("deaf", "subscribe")
	n.do("crier", "publish a b LOUD c d LOUD e")
	n.awaitTopic(apitypes.TopicView{Subscribers: 1, Behind: 1, Published: 7, Stored: 7})
	n.awaitFailing(1)
	n.request(http.MethodPost, apitypes.FailingPath+"/discard?all=true", "", http.StatusOK, nil)
	n.awaitTopic(apitypes.TopicView{Subscribers: 1, Published: 7})
	n.awaitFailing(0)

	n.do("crier", "publish later")
	n.awaitFailing(1)
	n.cure()
	n.awaitHeard("deaf", "LOUDLOUDlater")
}

// The erased actors are in another partition than the topic.
func TestErasureReachesTopics(t *testing.T) {
	inVirtualTime(t, testErasureReachesTopics)
}

func testErasureReachesTopics(t *testing.T) {
	n := startNeighbors(t, func(*Config) {})
	away := func(key string) string {
		for ring.Partition("person", key, 2) == ring.Partition(protocol.TopicKind, street.String(), 2) {
			key += "x"
		}
		return key
	}
	subscriber := away("s" + marker)
	publisher := away("p" + marker)
	watched := away("w" + marker)
	watcher := away("watcher")
	n.do("deaf", "subscribe")
	n.do(subscriber, "subscribe")
	n.do("crier", "publish first")
	n.awaitHeard(subscriber, "first")
	n.do(publisher, "publish "+marker)
	n.awaitHeard(subscriber, "first"+marker)
	n.do(watcher, "watch "+watched)
	n.awaitHeard(watched, "started")
	n.awaitTopic(apitypes.TopicView{Subscribers: 2, Behind: 1, Published: 2, Stored: 2})
	if n.inBackup() == "" {
		t.Fatal("the marker is not stored")
	}

	for _, key := range []string{watched, subscriber, publisher} {
		n.erase(key)
	}
	n.awaitHeard(watcher, "erased")
	waitFor(t, "rows without the marker", func() bool { return n.inBackup() == "" })
	n.cure()
	n.do("crier", "publish last")
	n.awaitHeard("deaf", "firstlast")
	n.erase(watcher) // its history names the watched actor
	n.awaitPending()
	n.checkFiles()
}

func TestTraceOfAnAskAndATopic(t *testing.T) {
	inVirtualTime(t, testTraceOfAnAskAndATopic)
}

func testTraceOfAnAskAndATopic(t *testing.T) {
	traces := receiveTraces(t)
	n := startNeighbors(t, func(cfg *Config) { cfg.TraceEndpoint, cfg.TraceSample = traces.server.URL, 1 })
	n.do("keen", "subscribe")
	n.do("crier", "publish news")
	n.awaitHeard("keen", "news")
	n.do("nosy", "ask keen")
	n.must(n.Stop(within(t, patience), "n1"))
	var trees string
	for id, s := range traces.spans {
		if s.GetName() == "turn person.Do" {
			trees += traces.tree(id, "")
		}
	}
	for _, want := range []string{"ask\n", " person.Heard\n", "derive\n", "turn person.Hear\n"} {
		if !strings.Contains(trees, want) {
			t.Errorf("the traces lack %q:\n%s", want, trees)
		}
	}
}
