package playground

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

const release = "1.2.3"

// signed returns a link with a correct checksum.
func signed(body string) string { return release + "/" + body + "/" + checksum(body) }

func scriptOf(t *testing.T, body string) Script {
	t.Helper()
	s, err := ParseLink(signed(body), release)
	if err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	return s
}

const sample = "split/18446744073709551615/no-dedup/0.call,7.add,7.kill.n6,30.heal.n1/31/0123456789abcdef"

func TestLinkKeepsTheScript(t *testing.T) {
	want := scriptOf(t, sample)
	if got := want.Link(); got != signed(sample) {
		t.Errorf("got %s, want %s", got, signed(sample))
	}
	if got, err := ParseLink(" https://example.org/play/#"+want.Link()+"\n", release); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("with the page's address: got %+v and %v, want %+v", got, err, want)
	}
}

func TestDamagedLinksAreRefused(t *testing.T) {
	link := signed(sample)
	var damaged []string
	for i := range link {
		damaged = append(damaged, link[:i], link[:i]+"<"+link[i+1:])
	}
	for _, body := range []string{
		"nolab/1///0/", "failover/1/stale-read//0/", "failover/18446744073709551616///0/", "failover/1///6001/", "failover/1///-1/",
		"failover/1//1.kill.n4/5/", "failover/1//1.kill.n0/5/", "failover/1//1.kill/5/", "failover/1//1.add.n1/5/", "failover/1//,/5/",
		"failover/1//1.wipe.n1/5/", "failover/1//3.call,2.call/5/", "failover/1//5.call/5/", "failover/1//1.add,1.add,1.add,1.add/5/",
		"failover/1//" + strings.Repeat("1.call,", commandsMax) + "1.call/5/", "failover/1///5/abc",
	} {
		damaged = append(damaged, signed(body))
	}
	for _, link := range append(damaged, strings.Repeat(" ", linkMax)+link) {
		if _, err := ParseLink(link, release); !errors.Is(err, errDamaged) {
			t.Errorf("%.100q: got %v, want %v", link, err, errDamaged)
		}
	}
}

func TestLinkOfAnotherReleaseNamesBoth(t *testing.T) {
	_, err := ParseLink("9.0.0-dev/a format of the future", release)
	if err == nil || !strings.Contains(err.Error(), "from Ringmaster 9.0.0-dev, and this is "+release) {
		t.Errorf("got %v", err)
	}
}
