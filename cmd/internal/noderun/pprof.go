package noderun

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"runtime"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"time"

	"github.com/google/pprof/profile"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// profiles returns the handler of Go profiles: 'go tool pprof http://ADDRESS/debug/pprof/profile'. It has the paths and parameters of
// package net/http/pprof. Importing that package would publish the profiles on the default mux of every program that imports cmd.
func profiles() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/{$}", listProfiles)
	mux.HandleFunc("/debug/pprof/profile", recording("30", pprof.StartCPUProfile, pprof.StopCPUProfile))
	mux.HandleFunc("/debug/pprof/trace", recording("1", trace.Start, trace.Stop))
	mux.HandleFunc("/debug/pprof/{name}", serveProfile)
	return api.SameOriginOnly(mux)
}

func listProfiles(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	fmt.Fprintln(w, `<title>/debug/pprof/</title><p><a href="profile">profile</a><p><a href="trace">trace</a>`)
	for _, p := range pprof.Profiles() {
		fmt.Fprintf(w, "<p><a href=\"%s?debug=1\">%s</a> (%d)\n", url.PathEscape(p.Name()), html.EscapeString(p.Name()), p.Count())
	}
}

// recording returns the handler of a recorder that runs for some seconds.
func recording(defaultSeconds string, start func(io.Writer) error, stop func()) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		d, ok := durationOf(w, cmp.Or(r.FormValue("seconds"), defaultSeconds))
		if !ok {
			return
		}
		setProfileType(w, binaryProfile)
		if err := start(w); err != nil {
			http.Error(w, "cannot start recording: "+err.Error(), http.StatusInternalServerError)
			return
		}
		defer stop()
		_ = sched.Sleep(r.Context(), d) // a client that is gone ends the recording
	}
}

func serveProfile(w http.ResponseWriter, r *http.Request) {
	p := pprof.Lookup(r.PathValue("name"))
	if p == nil {
		http.Error(w, "there is no such profile; /debug/pprof/ lists them", http.StatusNotFound)
		return
	}
	if r.FormValue("seconds") != "" {
		serveChange(w, r, p)
		return
	}
	if gc, _ := strconv.Atoi(r.FormValue("gc")); gc > 0 && p.Name() == "heap" {
		runtime.GC()
	}
	debug, _ := strconv.Atoi(r.FormValue("debug"))
	setProfileType(w, binaryProfile)
	if debug != 0 {
		setProfileType(w, "text/plain; charset=utf-8")
	}
	_ = p.WriteTo(w, debug) // fails only if the client is gone
}

// serveChange answers with what a profile gains in some seconds.
func serveChange(w http.ResponseWriter, r *http.Request, p *pprof.Profile) {
	d, ok := durationOf(w, r.FormValue("seconds"))
	if !ok {
		return
	}
	change, err := changeOf(r.Context(), p, d)
	if err != nil {
		http.Error(w, "cannot compare the profiles: "+err.Error(), http.StatusInternalServerError)
		return
	}
	setProfileType(w, binaryProfile)
	_ = change.Write(w) // fails only if the client is gone
}

func changeOf(ctx context.Context, p *pprof.Profile, d time.Duration) (*profile.Profile, error) {
	before, err := collect(p)
	if err != nil {
		return nil, err
	}
	_ = sched.Sleep(ctx, d) // a client that is gone ends the wait
	after, err := collect(p)
	if err != nil {
		return nil, err
	}
	before.Scale(-1)
	change, err := profile.Merge([]*profile.Profile{before, after})
	if err != nil {
		return nil, err
	}
	change.TimeNanos, change.DurationNanos = after.TimeNanos, after.TimeNanos-before.TimeNanos
	return change, nil
}

func collect(p *pprof.Profile) (*profile.Profile, error) {
	var data bytes.Buffer
	if err := p.WriteTo(&data, 0); err != nil {
		return nil, err
	}
	return profile.Parse(&data)
}

// durationOf parses the parameter seconds, and answers a request whose value is invalid.
func durationOf(w http.ResponseWriter, seconds string) (d time.Duration, ok bool) {
	d, err := time.ParseDuration(seconds + "s")
	if err != nil || d <= 0 {
		http.Error(w, "the parameter seconds must be a positive number", http.StatusBadRequest)
		return 0, false
	}
	return d, true
}

const binaryProfile = "application/octet-stream"

func setProfileType(w http.ResponseWriter, contentType string) {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("X-Content-Type-Options", "nosniff")
}
