package doctor

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// BundleConfig says what to collect.
type BundleConfig struct {
	// Doctor selects the cluster and the node on this machine.
	Doctor Config
	// Version and Settings are added as JSON. SettingsErr is why there are no settings.
	Version, Settings any
	SettingsErr       error
	// Profile is the duration of the CPU profile; 0: none.
	Profile time.Duration
	// DebugAddr is a node's --debug-listen address, and LogFile its log.
	DebugAddr, LogFile string
}

// bundle collects the files of a bug report.
type bundle struct {
	BundleConfig

	mu    sync.Mutex
	files map[string][]byte
	// missing says what could not be collected, and why.
	missing []string
}

// BundleSummary describes a bundle.
type BundleSummary struct {
	File    string   `json:"file"`
	Bytes   int      `json:"bytes"`
	Files   []string `json:"files"`
	Missing []string `json:"missing"`
}

// WriteBundle writes the archive for a bug report to a file, which must not exist. It leaves out keys, tokens, the
// keys and states of actors, and the texts of panics. What cannot be collected is listed in the archive and is not
// an error.
func WriteBundle(ctx context.Context, name string, cfg BundleConfig) (*BundleSummary, error) {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil, exit.Errorf(exit.Usage, "%s exists; choose another name", name)
	}
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "%w", err)
	}
	b := &bundle{BundleConfig: cfg, files: map[string][]byte{}}
	b.collect(ctx)
	text, err := b.zip()
	if err == nil {
		_, err = f.Write(text)
	}
	err = errors.Join(err, ctx.Err(), f.Close())
	if err != nil {
		return nil, errors.Join(err, os.Remove(name))
	}
	return &BundleSummary{File: name, Bytes: len(text), Files: slices.Sorted(maps.Keys(b.files)), Missing: b.missing}, nil
}

func (b *bundle) zip() ([]byte, error) {
	var text bytes.Buffer
	z := zip.NewWriter(&text)
	now := time.Now()
	for _, name := range slices.Sorted(maps.Keys(b.files)) {
		w, err := z.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: now})
		if err != nil {
			return nil, err
		}
		if _, err := w.Write(b.files[name]); err != nil {
			return nil, err
		}
	}
	err := z.Close()
	return text.Bytes(), err
}

// add adds a file, or notes why it is missing.
func (b *bundle) add(name string, text []byte, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err != nil {
		reason, _, _ := strings.Cut(err.Error(), "\n")
		b.missing = append(b.missing, name+": "+reason)
		return
	}
	b.files[name] = text
}

func (b *bundle) addJSON(name string, value any) {
	text, err := json.MarshalIndent(value, "", "  ")
	b.add(name, append(text, '\n'), err)
}

// collect adds all files.
func (b *bundle) collect(ctx context.Context) {
	state := nodeapi.TakeSnapshot(ctx, b.Doctor.Remote)
	b.addJSON("version.json", b.Version)
	results := Examine(ctx, b.Doctor, state)
	for i := range results.Checks {
		if c := &results.Checks[i]; c.Check == FailingActorsCheck && c.Result != Skipped {
			c.Detail = "see the nodes' status.json"
		}
	}
	b.addJSON("doctor.json", results)
	if b.SettingsErr != nil {
		b.add("config.json", nil, b.SettingsErr)
	} else {
		b.addJSON("config.json", b.Settings)
	}
	if state.Status == nil {
		b.add("cluster", nil, state.Err)
	} else {
		b.collectCluster(ctx, state)
	}
	b.collectProfiles(ctx)
	if b.LogFile != "" {
		text, err := recentLog(b.LogFile)
		b.add("log.txt", text, err)
	}
	slices.Sort(b.missing)
	b.add("README.txt", []byte(b.readme()), nil)
}

func (b *bundle) readme() string {
	var text strings.Builder
	fmt.Fprintf(&text, `Information for a bug report, collected by 'ringmaster debug bundle'
at %s.

Left out: keys, tokens, actor keys, actor states, and the texts of panics.
Names and addresses of nodes are included. Read the files before you publish them.
`, time.Now().UTC().Format(time.RFC3339))
	if len(b.missing) > 0 {
		text.WriteString("\nMissing:\n  " + strings.Join(b.missing, "\n  ") + "\n")
	}
	return text.String()
}

// collectCluster adds the views of the ring owner and of each node.
func (b *bundle) collectCluster(ctx context.Context, state *nodeapi.Snapshot) {
	scrubActors(state.Status.Troubled)
	scrubLocked(state.Status.Locked)
	scrubContended(state.Status.Contended)
	b.addJSON("cluster/status.json", state.Status)
	for name, path := range map[string]string{
		"ring": "/v1/ring", "events": "/v1/events", "rebalance": "/v1/rebalance", "upgrade": apitypes.UpgradePath,
	} {
		_, text, err := state.Client.First(ctx, http.MethodGet, path, "", nil)
		b.add("cluster/"+name+".json", text, err)
	}
	var asked sync.WaitGroup
	for _, m := range state.Members() {
		folder := "nodes/" + fileName(m.Name) + "/"
		view := state.Views[m.NodeID]
		if view == nil {
			b.add(folder, nil, fmt.Errorf("%s does not answer", m.APIAddress))
			continue
		}
		for i := range view.Partitions {
			scrubActors(view.Partitions[i].Troubled)
		}
		scrubLocked(view.Locked)
		scrubContended(view.Contended)
		b.addJSON(folder+"status.json", view)
		asked.Go(func() {
			for name, path := range map[string]string{"metrics.txt": "/metrics", "kinds.json": "/v1/kinds"} {
				ctx, cancel := context.WithTimeout(ctx, b.Doctor.Remote.Timeout)
				_, text, err := state.Client.Request(ctx, http.MethodGet, nodehttp.AddressOf(m), path, "", nil)
				cancel()
				b.add(folder+name, text, err)
			}
		})
	}
	asked.Wait()
}

// fileName makes a node's name safe as the name of a folder in an archive.
func fileName(node string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(`/\:*?"<>|`, r) || r < ' ' {
			return '_'
		}
		return r
	}, strings.TrimLeft(node, "."))
}

// profileGrace is the time for a node to answer, beyond the duration of the profile.
const profileGrace = 3 * time.Second

// collectProfiles adds the profiles of a node's debug listener. They contain names of
// functions, but no data.
func (b *bundle) collectProfiles(ctx context.Context) {
	if b.DebugAddr == "" {
		b.add("profiles", nil, errors.New("no --debug-addr; nodes serve profiles with --debug-listen"))
		return
	}
	if !nodehttp.IsLoopback(b.DebugAddr) {
		b.add("profiles", nil, fmt.Errorf("--debug-addr %s is not on this machine", b.DebugAddr))
		return
	}
	profiles := map[string]string{"goroutines.txt": "goroutine?debug=2", "heap.pprof": "heap"}
	if b.Profile > 0 {
		profiles["cpu.pprof"] = fmt.Sprintf("profile?seconds=%d", max(1, int(b.Profile.Seconds())))
	}
	for name, path := range profiles {
		text, err := fetchProfile(ctx, b.DebugAddr, "/debug/pprof/"+path, b.Profile+profileGrace)
		b.add("profiles/"+name, text, err)
	}
}

func fetchProfile(ctx context.Context, addr, path string, limit time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	once := &http.Client{Transport: &http.Transport{Proxy: nil, DisableKeepAlives: true}}
	client := nodehttp.Client{Do: once.Do, BytesMax: nodeapi.BodyMax}
	resp, err := client.Open(ctx, nodehttp.Request{Method: http.MethodGet, Address: addr, Path: path})
	if err != nil {
		return nil, nodeapi.NetCause(err)
	}
	defer resp.Body.Close()
	// The start of an oversized list of goroutines is still useful.
	return io.ReadAll(io.LimitReader(resp.Body, nodeapi.BodyMax))
}
