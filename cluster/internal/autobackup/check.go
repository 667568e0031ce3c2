package autobackup

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/internal/backups"
	diskfiles "github.com/ringmaster/ringmaster/internal/files"
)

// markerPrefix begins the name of the file that shows whether nodes share a directory.
const markerPrefix = ".ringmaster-shared-"

// checkRequest asks a node whether it can write to a location.
type checkRequest struct {
	Location string `json:"location"`
	// Marker completes the name of a file that the asking node has put into a directory.
	Marker string `json:"marker"`
}

type checkResponse struct {
	Problem    string `json:"problem"`
	SeesMarker bool   `json:"sees_marker"`
	// Clusters have backups in the location. Older programs omit them.
	Clusters []string `json:"clusters,omitempty"`
}

// findings are the results of checking a location on all members.
type findings struct {
	// problems holds one line for each cause, with the nodes that cannot use the location.
	problems []string
	down     []string
	// others are the IDs of the other clusters with backups in the location.
	others []string
	// local means that the nodes do not all see the same directory.
	local bool
}

// checkAll checks a location on all members, since each can become the writer.
func (s *Service) checkAll(ctx context.Context, location string) findings {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout+callTimeout)
	defer cancel()
	request := checkRequest{Location: location}
	if !backups.IsRemote(location) {
		var remove func()
		request.Marker, remove = s.files.mark(ctx, location)
		defer remove()
	}
	var f findings
	var mu sync.Mutex
	var all sync.WaitGroup
	byProblem := map[string][]string{}
	for _, m := range s.cfg.Engine.Table().GetMembers() {
		if !s.nodes.up(m) {
			f.down = append(f.down, m.GetName())
			continue
		}
		// This node asks itself too: backups need its API as well.
		all.Go(func() {
			var r checkResponse
			if err := s.nodes.ask(ctx, m, http.MethodPost, checkPath, request, &r); err != nil {
				r.Problem = err.Error()
			}
			mu.Lock()
			defer mu.Unlock()
			f.others = append(f.others, r.Clusters...)
			if r.Problem != "" {
				byProblem[r.Problem] = append(byProblem[r.Problem], m.GetName())
			} else if request.Marker != "" && !r.SeesMarker {
				f.local = true
			}
		})
	}
	all.Wait()
	for problem, names := range byProblem {
		slices.Sort(names)
		f.problems = append(f.problems, fmt.Sprintf("%s cannot write to %s: %s", strings.Join(names, ", "), location, problem))
	}
	slices.Sort(f.problems)
	slices.Sort(f.down)
	slices.Sort(f.others)
	f.others = slices.DeleteFunc(slices.Compact(f.others), func(id string) bool { return id == s.cfg.Engine.Table().GetClusterId() })
	return f
}

// mark creates a directory and puts a marker into it. The marker is "" if that fails; the node's
// own check then reports why.
func (f *files) mark(ctx context.Context, dir string) (marker string, remove func()) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout/2)
	defer cancel()
	marker = rand.Text()
	path := filepath.Join(dir, markerPrefix+marker)
	_, err := detach(ctx, f, func() (any, error) {
		if err := diskfiles.MakeDir(dir); err != nil {
			return nil, err
		}
		return nil, os.WriteFile(path, nil, 0o600)
	})
	if err != nil {
		return "", func() {}
	}
	return marker, func() {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout/2)
		defer cancel()
		_, _ = detach(ctx, f, func() (any, error) { return nil, os.Remove(path) }) // an empty file does no harm
	}
}

// check answers a checkRequest.
func (f *files) check(ctx context.Context, m checkRequest) checkResponse {
	clusters, err := f.probe(ctx, m.Location)
	if err != nil {
		return checkResponse{Problem: err.Error()}
	}
	if m.Marker == "" {
		return checkResponse{Clusters: clusters}
	}
	_, err = detach(ctx, f, func() (os.FileInfo, error) {
		return os.Lstat(filepath.Join(m.Location, markerPrefix+filepath.Base(m.Marker)))
	})
	return checkResponse{SeesMarker: err == nil, Clusters: clusters}
}
