package cluster

import (
	"crypto/tls"
	"strings"
	"testing"
	"time"
)

func TestZeroConfigIsOneNodeOnLoopback(t *testing.T) {
	c, err := Config{}.WithDefaults()
	if err != nil {
		t.Fatal(err)
	}
	if c.Listen != "127.0.0.1:7420" || c.PeerListen != "127.0.0.1:7421" || c.GossipListen != "127.0.0.1:7422" {
		t.Errorf("listens on %s, %s, %s", c.Listen, c.PeerListen, c.GossipListen)
	}
	if c.Expect != 1 || c.Partitions != 256 || c.Replicas != 3 || c.DrainTimeout != 30*time.Second || c.FinalizeAfter != 24*time.Hour {
		t.Errorf("Expect %d, Partitions %d, Replicas %d, DrainTimeout %v, FinalizeAfter %v",
			c.Expect, c.Partitions, c.Replicas, c.DrainTimeout, c.FinalizeAfter)
	}
	joining, err := Config{Join: []string{"127.0.0.1:7422"}, Listen: "[::1]:0"}.WithDefaults()
	if err != nil {
		t.Fatal(err)
	}
	if joining.Expect != 0 || joining.PeerListen != "[::1]:7421" {
		t.Errorf("a node that joins: Expect %d, PeerListen %s; want 0, so that it never begins a cluster of its own, and [::1]:7421",
			joining.Expect, joining.PeerListen)
	}
}

func TestConfigErrors(t *testing.T) {
	secret := &tls.Config{MinVersion: tls.VersionTLS13}
	key := [][]byte{make([]byte, 32)}
	for _, test := range []struct {
		name string
		cfg  Config
		want string // "" is fine
	}{
		{"too many loops", Config{Loops: 65}, "--loops"},
		{"zones for masters", Config{Zone: "b", MasterZones: []string{"a", " b"}}, ""},
		{"zones for masters without a zone", Config{MasterZones: []string{"a"}}, "--zone"},
		{"a zone twice", Config{Zone: "a", MasterZones: []string{"a", "a "}}, "each zone once"},
		{"a zone in capitals", Config{Zone: "east", MasterZones: []string{"East"}}, "letter case"},
		{"no port", Config{Listen: "localhost"}, "--listen"},
		{"port too large", Config{PeerListen: "127.0.0.1:70000"}, "--peer-listen"},
		{"port with a name", Config{GossipListen: "127.0.0.1:http"}, "--gossip-listen"},
		{"all addresses in the clear", Config{Listen: ":7420"}, "--certs-dir"},
		{"another address in the clear", Config{Listen: "10.0.0.1:7420"}, "--insecure"},
		{"links in the clear", Config{PeerListen: "10.0.0.1:7421"}, "Certificates"},
		{"gossip in the clear", Config{GossipListen: "0.0.0.0:7422"}, "GossipKeyFile"},
		{"said in words", Config{Listen: ":7420", Insecure: true}, ""},
		{"secured", Config{Listen: ":7420", APITLS: secret, PeerTLS: secret, GossipKeys: key}, ""},
		{"half secured", Config{Listen: ":7420", APITLS: secret, PeerTLS: secret}, "--gossip-listen"},
		{"names of loopback", Config{Listen: "localhost:1", PeerListen: "[::1]:2", GossipListen: "127.1.2.3:3"}, ""},
		{"advertise with a port", Config{Advertise: "10.0.0.1:7421"}, "--advertise"},
		{"advertise a URL", Config{Advertise: "https://n1"}, "--advertise"},
		{"advertise all addresses", Config{Advertise: "0.0.0.0"}, "--advertise"},
		{"advertise IPv6", Config{Advertise: "fd00::1"}, ""},
		{"advertise IPv6 in brackets", Config{Advertise: "[fd00::1]"}, ""},
		{"small groups", Config{SplitBytes: 1 << 20}, "--split-size"},
		{"too many partitions", Config{Partitions: 5000}, "--partitions"},
		{"negative copies", Config{Replicas: -1}, "--replicas"},
		{"negative expect", Config{Expect: -1}, "--expect"},
		{"slow clock", Config{TickInterval: time.Minute}, "TickInterval"},
		{"negative time", Config{DrainTimeout: -1}, "--drain-timeout"},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, err := test.cfg.WithDefaults()
			switch {
			case test.want == "" && err != nil:
				t.Errorf("got %v, want no error", err)
			case test.want != "" && err == nil:
				t.Errorf("got no error, want one that names %s", test.want)
			case test.want != "" && !strings.Contains(err.Error(), test.want):
				t.Errorf("got %v, want it to name %s", err, test.want)
			}
		})
	}
}
