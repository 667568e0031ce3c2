package logqueue

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

type (
	login struct{ User, Password string }
	// wrapped has the methods of a message.
	wrapped struct{ *wrapperspb.StringValue }
	// masked shows no password once it is resolved.
	masked struct{ Password string }
	// locked guards a private map, and lockedMap relies on a lock elsewhere.
	locked struct {
		mu   sync.Mutex
		rows map[int]int
	}
	lockedMap map[int]int
	cycle     struct{ Left, Right *cycle }
)

func (*masked) LogValue() slog.Value { return slog.StringValue("***") }

func (l *locked) MarshalJSON() ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return json.Marshal(len(l.rows))
}

func (lockedMap) String() string { return "a map" }

// recorder keeps the last value that a handler got.
type recorder struct {
	slog.Handler
	last *any
}

func (recorder) Enabled(context.Context, slog.Level) bool { return true }

func (h recorder) Handle(_ context.Context, r slog.Record) error {
	for a := range r.Attrs {
		h.WithAttrs([]slog.Attr{a})
	}
	return nil
}

func (h recorder) WithAttrs(attrs []slog.Attr) slog.Handler {
	v := attrs[0].Value
	if v.Kind() == slog.KindGroup {
		v = v.Group()[0].Value
	}
	*h.last = v.Any()
	return h
}

func TestHandlerGetsValuesWithTheirTypes(t *testing.T) {
	ann := login{"ann", "hunter2"}
	ring := &cycle{}
	ring.Left, ring.Right = ring, ring
	now := time.Now()
	for name, c := range map[string]struct {
		value  any
		copied bool
	}{
		"struct":           {ann, true},
		"pointer":          {&ann, true},
		"slice":            {[]*login{&ann, nil}, true},
		"array":            {[1]*login{&ann}, true},
		"map":              {map[string]any{"a": &ann, "b": nil, "c": io.EOF, "d": now}, true},
		"empty slice":      {[]int{}, true},
		"URL":              {&url.URL{Host: "example.com", User: url.UserPassword("ann", "hunter2")}, true},
		"header":           {http.Header{"Authorization": {"hunter2"}}, true},
		"address":          {&net.TCPAddr{IP: net.IP{10, 0, 0, 1}}, true},
		"time":             {&now, true},
		"message":          {wrapperspb.String("hunter2"), true},
		"no message":       {(*wrapperspb.StringValue)(nil), true},
		"embedded message": {&wrapped{wrapperspb.String("hunter2")}, false},
		"LogValuer":        {&masked{"hunter2"}, false},
		"private map":      {&locked{rows: map[int]int{1: 1}}, false},
		"nested lock":      {map[string]any{"a": []*locked{{}}}, false},
		"map with methods": {lockedMap{1: 1}, false},
		"cycle":            {ring, false},
		"channel":          {make(chan int), false},
		"too large":        {make([]int64, bytesMax/4), false},
	} {
		t.Run(name, func(t *testing.T) {
			var s snapshot
			s.attr(slog.Any("v", c.value))
			if s.incomplete == c.copied {
				t.Errorf("copied: %t, want %t", !s.incomplete, c.copied)
			}
			synctest.Test(t, func(t *testing.T) {
				var got any
				logger, _ := protect(slog.New(recorder{slog.DiscardHandler, &got}))
				for way, log := range map[string]func(){
					"an attribute": func() { logger.Info("line", "v", c.value) },
					"a group":      func() { logger.Info("line", slog.Group("g", "v", c.value)) },
					"With":         func() { logger.With("v", c.value) },
				} {
					got = nil
					log()
					if !sameValue(got, c.value) {
						t.Errorf("in %s, the handler got another value, of type %T", way, got)
					}
				}
			})
		})
	}
}

func sameValue(a, b any) bool {
	if m, ok := a.(*wrapperspb.StringValue); ok {
		other, ok := b.(*wrapperspb.StringValue)
		return ok && proto.Equal(m, other)
	}
	return reflect.DeepEqual(a, b)
}

// Reading the map without its lock would end the process, or alarm the race detector.
func TestValuesAreReadOnlyByTheirMethods(t *testing.T) {
	cache := &locked{rows: map[int]int{}}
	ctx, cancel := context.WithCancel(t.Context())
	var refreshing sync.WaitGroup
	defer refreshing.Wait()
	defer cancel()
	refreshing.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			cache.mu.Lock()
			cache.rows[i%5000] = i
			cache.mu.Unlock()
		}
	})
	var log strings.Builder
	logger, q := Protect(slog.New(slog.NewJSONHandler(&log, nil)))
	for range 100 {
		logger.Info("line", "cache", cache)
	}
	q.Flush()
	if lines := strings.Count(log.String(), `"cache":`); lines != 100 {
		t.Errorf("the log has %d lines, want 100", lines)
	}
}

func TestStalledLogHoldsOnlyTheAuthorWhoseValueItHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, resume := stalled()
		logger, _ := protect(slog.New(slog.NewTextHandler(c, nil)))
		returned := make(chan struct{})
		go func() {
			logger.Info("first", "v", lockedMap{})
			close(returned)
		}()
		synctest.Wait()
		began := time.Now()
		logger.Info("second", "v", lockedMap{}, "n", 2)
		logger.With("v", lockedMap{}).WithGroup("g").Info("third", "n", 3)
		if waited := time.Since(began); waited != behindAfter {
			t.Errorf("the later authors waited %v, want %v", waited, behindAfter)
		}
		select {
		case <-returned:
			t.Error("the first author continued while the handler had its value")
		default:
		}
		resume()
		<-returned
		for _, want := range []string{`first v="a map"`, `second v="` + omitted + `" n=2`, `third v="` + omitted + `" g.n=3`} {
			if !strings.Contains(c.String(), want) {
				t.Errorf("the log lacks %s:\n%s", want, c)
			}
		}
	})
}
