package admin

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
)

const (
	// sampleTick is the least time between two messages to a reader.
	sampleTick = 50 * time.Millisecond
	// sampleDelay is the time between messages with few samples. Waking the reader costs more than such a message's turns.
	sampleDelay = 200 * time.Millisecond
	// Once per samplePeriod, a reader gets a message even without samples.
	samplePeriod = time.Second
)

// Samples streams turns to rehearsals.
type Samples struct {
	// Sampler is nil if the path does not exist.
	Sampler *turnwatch.Sampler
	Release string
	Watches *streams.Watches
	Callers auth.Callers
	Audit   *access.AuditLog
}

// Endpoints returns the path of the stream.
func (s *Samples) Endpoints() httpio.Endpoints {
	if s.Sampler == nil {
		return nil
	}
	return httpio.Endpoints{apitypes.SamplesPath: httpio.GetOnly(func(w http.ResponseWriter, r *http.Request) {
		if p := s.serve(w, r); p != nil {
			p.Write(w)
		}
	})}
}

func (s *Samples) serve(w http.ResponseWriter, r *http.Request) *httpio.Problem {
	values, p := httpio.ParseRepeatingQuery(r, "kind", "kind", "share")
	if p != nil {
		return p
	}
	share, err := strconv.ParseFloat(cmp.Or(values.Get("share"), "0"), 64)
	if valid := share >= 0 && share <= 1; err != nil || !valid {
		return httpio.Invalid("share=%.20q is not a number from 0 to 1", values.Get("share"))
	}
	ctx, release, p := s.Watches.Begin(r.Context())
	if p != nil {
		return p
	}
	defer release()
	reader := s.Sampler.Open(share, values["kind"])
	if reader == nil {
		return httpio.Overloaded(fmt.Sprintf("this node serves %d rehearsals, its limit; wait until one ends", turnwatch.ReadersMax))
	}
	defer reader.Close()
	// The guard would record the request only at its end, which a crash can prevent.
	s.Audit.Record(access.Entry{
		Identity: s.Callers.Of(ctx).Name, Address: r.RemoteAddr, Action: "sample turns", Result: access.ResultOK,
		Target: "of " + cmp.Or(strings.Join(values["kind"], ", "), "all kinds"),
	})
	s.stream(ctx, s.Watches.NewSSE(w, nil), reader)
	return nil
}

// stream sends server-sent events, each with a messages.TurnSamples in base64.
func (s *Samples) stream(ctx context.Context, out *streams.SSE, reader *turnwatch.Reader) {
	out.Begin()
	ticker := time.NewTicker(sampleTick)
	defer ticker.Stop()
	var periodStart time.Time
	sent := time.Now()
	for out.Flush() == nil {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			s.Watches.ReportEnd(ctx, out)
			return
		}
		periodOver := time.Since(periodStart) >= samplePeriod
		if !periodOver && time.Since(sent) < sampleDelay && !reader.Filling() {
			continue
		}
		batch := reader.Take()
		if periodOver {
			periodStart = time.Now()
			reader.NextPeriod()
		} else if proto.Size(batch) == 0 {
			continue
		}
		batch.Release = s.Release
		batch.Covers = int64(time.Since(sent))
		sent = time.Now()
		data, err := proto.Marshal(batch)
		if err != nil {
			return
		}
		out.Append(base64.StdEncoding.AppendEncode([]byte("event: samples\ndata: "), data))
		out.Append([]byte("\n\n"))
	}
}
