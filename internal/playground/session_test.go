package playground

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// page makes requests as the playground's page does.
type page struct {
	t       *testing.T
	session *Session
	reply
}

func openPage(t *testing.T, body string) *page {
	p := &page{t: t, session: NewSession(scriptOf(t, body))}
	t.Cleanup(p.session.Close)
	p.seek(0)
	return p
}

func (p *page) ask(q request) (a reply) {
	text, _ := json.Marshal(q)
	if err := json.Unmarshal(p.session.Answer(text), &a); err != nil {
		p.t.Fatal(err)
	}
	return a
}

func (p *page) show(tick int, do string) {
	p.t.Helper()
	p.reply = p.ask(request{Link: p.Link, Tick: tick, Do: do})
	if p.Error != "" {
		p.t.Fatalf("%q at tick %d: %s", do, tick, p.Error)
	}
}

func (p *page) seek(tick int) {
	p.t.Helper()
	for p.show(tick, ""); p.Frame.Tick != tick && !p.Frame.Last; {
		p.show(tick, "")
	}
}

func (p *page) do(tick int, action string) {
	p.t.Helper()
	p.show(tick, action)
	p.seek(tick + 1)
}

func (p *page) says(text string) bool {
	return slices.ContainsFunc(p.Sentences, func(s sentence) bool { return strings.Contains(s.Text, text) })
}

func TestLinkReplaysWhatThePageShowed(t *testing.T) {
	p := openPage(t, "failover/1///0/")
	p.do(5, "kill.n2")
	p.seek(30)
	future := *p.Frame
	p.seek(10)
	p.seek(30)
	if !reflect.DeepEqual(*p.Frame, future) {
		t.Errorf("after a rewind: got %+v, want %+v", *p.Frame, future)
	}
	p.do(31, "kill.n3")
	p.do(25, "restart.n2")
	p.seek(40)
	if !strings.Contains(p.Link, "/5.kill.n2,25.restart.n2/40/") || !p.Frame.Nodes[2].Running {
		t.Errorf("a command in the past must replace the future: %s, %+v", p.Link, p.Frame.Nodes)
	}
	p.session.Close()
	script, err := ParseLink(p.Link, release)
	if err != nil {
		t.Fatal(err)
	}
	if r := replay(t, script); r.last.Trace != p.Frame.Trace || r.Differs || len(r.Violated) > 0 {
		t.Errorf("the page has the trace %s; the replay:\n%s", p.Frame.Trace, r)
	}
}

func TestSharedLinkEndsAtTheShownFrame(t *testing.T) {
	p := openPage(t, "failover/1//5.kill.n2,25.restart.n2/30/")
	p.seek(30)
	p.seek(20)
	p.session.Close()
	script, err := ParseLink(p.Shown, release)
	if err != nil {
		t.Fatal(err)
	}
	if r := replay(t, script); r.last.Trace != p.Frame.Trace || r.Differs || !strings.Contains(p.Shown, "/5.kill.n2/20/") {
		t.Errorf("the page has the trace %s and the link %s; the replay:\n%s", p.Frame.Trace, p.Shown, r)
	}
}

func TestLinkOfAnotherReleaseGetsItsCommand(t *testing.T) {
	p := openPage(t, "failover/1///0/")
	const old = "0.6.0/failover/1//20.kill.n2/50//e6c95fcd"
	for link, want := range map[string]string{old: "ringmaster lab --replay " + old, old + ";id": "", old + " $(id)": ""} {
		if a := p.ask(request{Link: link}); a.Command != want || !strings.Contains(a.Error, "from Ringmaster 0.6.0") {
			t.Errorf("%s: got %q and %q, want the command %q", link, a.Error, a.Command, want)
		}
	}
}

func TestAnotherTraceIsReported(t *testing.T) {
	p := openPage(t, "failover/1///3/0123456789abcdef")
	if p.Differs {
		t.Error("the run differs before the link's end")
	}
	p.seek(3)
	if !p.Differs {
		t.Error("the run has a made-up trace")
	}
}

func TestBadRequestsLeaveTheRun(t *testing.T) {
	p := openPage(t, "failover/1///0/")
	for _, q := range []request{{Do: "kill.n4"}, {Do: "call,0.call"}, {Do: "call", Tick: ticksMax}, {Link: "x"}} {
		if a := p.ask(q); a.Error == "" || a.Frame != nil {
			t.Errorf("%+v: got %+v", q, a)
		}
	}
	if got := string(p.session.Answer([]byte("{"))); !strings.Contains(got, "invalid") {
		t.Errorf("broken JSON: got %s", got)
	}
	if a := p.ask(request{Tick: 1 << 30}); a.Frame.Tick != stepsMax {
		t.Errorf("one request went to tick %d, want %d", a.Frame.Tick, stepsMax)
	}
}

func TestCallIsFollowedThroughTheCluster(t *testing.T) {
	p := openPage(t, "failover/1///0/")
	p.do(0, "call")
	const partition = 1 // of the user's account
	master := p.Frame.Partitions[partition].Master
	var slaves []string
	for _, n := range p.Frame.Nodes {
		if n.Name != master {
			slaves = append(slaves, n.Name)
		}
	}
	var got []string
	for _, h := range p.Frame.Call.Hops {
		got = append(got, strings.Join(slices.Sorted(slices.Values(h.To)), " "))
	}
	entrance, atMaster := slaves[0]+"/coordinator", master+"/master/1"
	want := []string{entrance, atMaster, atMaster, slaves[0] + "/slave/1 " + slaves[1] + "/slave/1", atMaster, entrance, userPlace}
	if !slices.Equal(got, want) || !p.says("charged for 1 order") {
		t.Errorf("got the hops %q, want %q; sentences: %v", got, want, p.Sentences)
	}
}

func TestLostMajorityIsExplained(t *testing.T) {
	p := openPage(t, "failover/1//0.kill.n1,0.isolate.n2,1.call,30.heal.n2/80/")
	p.seek(5)
	before := p.Frame.Writes.Acknowledged
	p.seek(30)
	if f := p.Frame; !p.says("on purpose") || f.Waiting != 8 || f.Call.Done || f.Writes.Acknowledged != before {
		t.Errorf("without a majority: %+v, %v", f, p.Sentences)
	}
	p.seek(80)
	if f := p.Frame; !p.says("Elections restore") || f.Waiting != 0 || !f.Call.Done || len(f.Violated) > 0 {
		t.Errorf("with a majority again: %+v, %v", f, p.Sentences)
	}
}

func TestRunEndsAfterTenMinutes(t *testing.T) {
	testkit.Slow(t)
	p := openPage(t, "linearizability/1///0/")
	p.seek(ticksMax + 1)
	if f := p.Frame; f.Tick != ticksMax || !f.Last || !p.says("ten minutes") || len(f.Violated) > 0 {
		t.Errorf("%+v, %v", f, p.Sentences)
	}
	if got := fmt.Sprint(seconds(p.End)); got != "600" {
		t.Errorf("the link ends after %s s", got)
	}
}
