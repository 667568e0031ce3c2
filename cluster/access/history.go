package access

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"regexp"
	"strings"
)

// history records the last edit of each setting of an access file; see [settings]. Two histories
// merge setting by setting, with the same result in any order, so all nodes arrive at the same
// rules and no node can undo an edit that it has missed; see also [withdrawal]. A history does not change.
type history struct {
	// Start is the revision of the file with which the history began.
	Start uint64 `json:"start"`
	// Settings include those that were removed.
	Settings map[string]setting `json:"settings"`
}

// setting is a value with its version.
type setting struct {
	// Edit increases with each change, at least to the revision of the file. 0: the setting
	// is as it was when the history began.
	Edit uint64 `json:"e,omitempty"`
	// Value is empty for a setting that was removed.
	Value string `json:"v,omitempty"`
}

// newHistory begins the history of a file.
func newHistory(f *File) *history {
	h := &history{Start: f.Revision, Settings: make(map[string]setting)}
	for path, value := range settingsOf(f) {
		h.Settings[path] = setting{Value: value}
	}
	return h
}

// values returns the current settings.
func (h *history) values() settings {
	s := make(settings)
	for path, v := range h.Settings {
		if v.Value != "" {
			s[path] = v.Value
		}
	}
	return s
}

func (h *history) clone() *history {
	c := &history{Start: h.Start, Settings: make(map[string]setting, len(h.Settings))}
	maps.Copy(c.Settings, h.Settings)
	return c
}

// record returns the history after an edit that changed the settings before into a file. A
// token stays revoked forever. With lift, the edit may end the revocation of a certificate or user.
func (h *history) record(before settings, f *File, lift bool) *history {
	next := h.clone()
	after := settingsOf(f)
	for _, side := range []settings{before, after} {
		for path := range side {
			old, value := h.Settings[path], after[path]
			lifts := isRevocation(path) && value == ""
			if before[path] == value || old.Value == value || (lifts && (!lift || strings.HasPrefix(path, tokensList))) {
				continue
			}
			next.Settings[path] = setting{Edit: max(old.Edit+1, f.Revision), Value: value}
		}
	}
	next.recordWithdrawals(h, before)
	return next
}

// merge returns the history with the edits of both.
func (h *history) merge(other *history) *history {
	merged := &history{Start: max(h.Start, other.Start), Settings: make(map[string]setting)}
	for _, side := range []*history{h, other} {
		for path := range side.Settings {
			ours, theirs := h.Settings[path], other.Settings[path]
			order := cmp.Compare(ours.Edit, theirs.Edit)
			if order == 0 && ours.Edit == 0 && !isRevocation(path) {
				// No edit is known, so only the revisions tell which file is newer.
				order = cmp.Compare(h.Start, other.Start)
			}
			if cmp.Or(order, strings.Compare(ours.Value, theirs.Value)) < 0 {
				ours = theirs
			}
			if ours != (setting{}) {
				merged.Settings[path] = ours
			}
		}
	}
	return merged
}

// restart returns the history after its file was replaced by one with a lower revision: an old
// copy, or a new beginning. Known edits and revocations still count. Entries that the file
// lacks are forgotten rather than removed, so other nodes that have them keep them.
func (h *history) restart(f *File) *history {
	next := newHistory(f)
	inFile := settingsOf(f)
	for path, s := range h.Settings {
		entry := path
		if i := strings.LastIndex(path, "/"); i >= 0 && s.Value != present {
			entry = path[:i]
		}
		if isRevocation(path) || (s.Edit > 0 && (s.Value == "" || inFile[entry] != "")) {
			next.Settings[path] = s
		}
	}
	return next
}

// Nodes send the history in a comment before the file. Programs that do not know the history store and return
// the comment unchanged, so their own edits can be distinguished from the edits that they have missed.
const (
	historyPrefix = "# ringmaster-history: "
	// historyMax limits a decoded history.
	historyMax = 64 << 20
)

var historyLine = regexp.MustCompile(`(?m)^[ \t]*` + historyPrefix + `(.*)\n?(?:\r?\n)?`)

// comment returns the history as a line for the beginning of a file.
func (h *history) comment() []byte {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_ = json.NewEncoder(w).Encode(h) // strings and numbers have a JSON form, and writing to memory cannot fail
	_ = w.Close()
	return []byte(historyPrefix + base64.StdEncoding.EncodeToString(packed.Bytes()) + "\n\n")
}

// historyIn returns the history in a file, with the edits that were made since it was written.
// It returns nil if the file's history is missing or damaged.
func historyIn(text []byte, f *File) *history {
	found := historyLine.FindSubmatch(text)
	if found == nil {
		return nil
	}
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(bytes.TrimSpace(found[1]))))
	if err != nil {
		return nil
	}
	h := new(history)
	if decoded, err := io.ReadAll(io.LimitReader(r, historyMax)); err != nil || json.Unmarshal(decoded, h) != nil {
		return nil
	}
	return h.record(h.values(), f, true)
}

func withoutHistory(text []byte) []byte { return historyLine.ReplaceAll(text, nil) }
