package h2

import (
	"io"
	"net"
	"net/http"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/http2"
)

func TestEarlyResponseWaitsOnlyForASmallBody(t *testing.T) {
	small := []string{"content-length", "2"}
	for name, test := range map[string]struct {
		headers []string
		// waits applies to the response, and lingers to the reset after it.
		arrives, evicted, waits, lingers bool
	}{
		"late body":      {headers: small, arrives: true},
		"missing body":   {headers: small, waits: true},
		"no memory":      {headers: small, evicted: true},
		"large body":     {headers: []string{"content-length", strconv.Itoa(FreeBytes + 1)}, lingers: true},
		"unknown length": {lingers: true},
		"client waits":   {headers: []string{"content-length", "2", "expect", "100-continue"}, lingers: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg := patient
				cfg.Unstarted = func(_ int, drop func()) func() {
					if test.evicted {
						drop()
					}
					return func() {}
				}
				s := Install(&http.Server{Handler: http.NotFoundHandler()}, cfg)
				client, server := net.Pipe()
				go s.serve(server, server)
				p := newPeer(t, client)
				io.WriteString(client, http2.ClientPreface)
				p.WriteSettings()
				start := time.Now()
				p.request(1, false, test.headers...)
				synctest.Wait()
				if test.arrives {
					p.WriteData(1, true, []byte("{}"))
				}
				p.expect("HEADERS 1 404", "DATA 1 19 end")
				if took := time.Since(start); (took > 0) != test.waits || took > time.Second {
					t.Errorf("the response took %v", took)
				}
				if !test.arrives {
					p.expect("RST_STREAM 1 NO_ERROR")
				}
				p.sync()
				if took := time.Since(start); (took == linger) != test.lingers || took > linger {
					t.Errorf("the stream ended after %v", took)
				}
			})
		})
	}
}
