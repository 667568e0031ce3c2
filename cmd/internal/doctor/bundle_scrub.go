package doctor

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/files"
)

// logBytesMax is how much of the end of a log a bundle contains.
const logBytesMax = 4 << 20

// logPrivate are the attributes of log lines that can have data of users. In a line about an
// actor, only logPublic are free of it.
var (
	logPrivate = []string{"actor", "panic", "message", "text", "data", "state", "client", "task", "target", "key", "token"}
	logPublic  = []string{"time", "level", "msg", "node", "partition", "group", "method", "stack", "took_about", "trace_id"}
)

// recentLog returns the newest lines that a node logged, without data of users. It drops
// lines of other origin, because their content is unknown.
func recentLog(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > logBytesMax {
		if _, err := f.Seek(-logBytesMax, io.SeekEnd); err != nil {
			return nil, err
		}
	}
	text, err := io.ReadAll(files.Text(f))
	if err != nil {
		return nil, err
	}
	return scrubLog(text), nil
}

func scrubLog(text []byte) []byte {
	var out bytes.Buffer
	dropped := 0
	for line := range strings.Lines(string(text)) {
		scrubbed, ok := scrubLine(strings.TrimRight(line, "\r\n"))
		if !ok {
			dropped++
			continue
		}
		out.WriteString(scrubbed + "\n")
	}
	if dropped > 0 {
		fmt.Fprintf(&out, "(%s from other sources left out)\n", term.Quantity(dropped, "line"))
	}
	return out.Bytes()
}

// logAttribute matches one attribute of slog's text format.
var logAttribute = regexp.MustCompile(`([^\s="]+)=("(?:[^"\\]|\\.)*"|[^\s"]*)`)

// scrubLine removes private values from a line in the formats of --log-format. It reports
// false for lines that no node wrote.
func scrubLine(line string) (string, bool) {
	if strings.HasPrefix(line, "{") {
		return scrubJSONLine(line)
	}
	attributes := logAttribute.FindAllStringSubmatch(line, -1)
	names := make([]string, len(attributes))
	var parts []string
	for i, a := range attributes {
		names[i] = a[1]
		parts = append(parts, a[0])
	}
	if strings.Join(parts, " ") != line || !byNode(names) {
		return "", false
	}
	for i, name := range names {
		if isPrivate(name, names) {
			parts[i] = name + "=" + removed
		}
	}
	return strings.Join(parts, " "), true
}

func scrubJSONLine(line string) (string, bool) {
	var values map[string]any
	if json.Unmarshal([]byte(line), &values) != nil {
		return "", false
	}
	var names []string
	for name := range values {
		names = append(names, name)
	}
	if !byNode(names) {
		return "", false
	}
	for _, name := range names {
		if isPrivate(name, names) {
			values[name] = removed
		}
	}
	text, err := json.Marshal(values)
	return string(text), err == nil
}

// byNode reports whether a node wrote a line with these attributes.
func byNode(names []string) bool {
	return !slices.ContainsFunc([]string{"time", "level", "msg", "node"}, func(name string) bool { return !slices.Contains(names, name) })
}

func isPrivate(name string, names []string) bool {
	if slices.Contains(names, "actor") {
		return !slices.Contains(logPublic, name)
	}
	return slices.Contains(logPrivate, name)
}

// scrubActors removes the keys of actors, which may name persons, and the texts of panics,
// which may contain state.
func scrubActors(actors []apitypes.FailingActor) {
	panicked := errtext.Panicked.Between(" ", "")
	for i := range actors {
		actors[i].Actor = withoutKey(actors[i].Actor)
		if before, _, found := panicked.Cut(actors[i].Reason); found {
			actors[i].Reason = before + panicked.String()
		}
	}
}

// scrubLocked removes the keys of locked actors, which may be nil.
func scrubLocked(locked *apitypes.LockedActors) {
	if locked == nil {
		return
	}
	for i := range locked.Oldest {
		l := &locked.Oldest[i]
		l.Actor = withoutKey(l.Actor)
		l.WaitsFor = withoutKey(l.WaitsFor)
	}
}

func scrubContended(list []apitypes.ContendedActor) {
	for i := range list {
		list[i].Actor = withoutKey(list[i].Actor)
	}
}

func withoutKey(actor string) string {
	kind, _, _ := strings.Cut(actor, "/")
	return kind + "/" + removed
}

// removed replaces values that do not belong in a bundle.
const removed = "(removed)"
