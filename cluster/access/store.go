package access

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/files"
)

// store keeps a node's access file and its history. It is not safe for concurrent use, and its
// callers hold the lock of the file.
type store struct {
	name, stateFile string
	// current holds the rules in force; nil before the first read.
	current *version
	// seen is the last valid text of the file, and stat the file's state at the last read.
	seen []byte
	stat fs.FileInfo
	// unusable is why the file could not be read, unwritten why it lacks the rules in force, and
	// unsaved why the state file is outdated.
	unusable, unwritten, unsaved error
	// saved is the content of the state file.
	saved []byte
}

// storeState is the state file. With it, edits that were made while the node was stopped can be
// distinguished from edits of other nodes that it has missed.
type storeState struct {
	Seen    string   `json:"seen"`
	Current string   `json:"current"`
	History *history `json:"history"`
}

// load reads the state file. Without one, the history begins again.
func (s *store) load() error {
	text, err := os.ReadFile(s.stateFile)
	if s.stateFile == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var state storeState
	if err == nil {
		err = json.Unmarshal(text, &state)
	}
	if err != nil {
		return err
	}
	f, err := Parse([]byte(state.Current))
	if err == nil && state.History != nil {
		state.History.endOverridden()
		s.current, s.seen, s.saved = &version{[]byte(state.Current), f, state.History}, []byte(state.Seen), text
	}
	return err
}

// outdated reports whether the file has changed since it was read, or a write must be repeated.
func (s *store) outdated() bool {
	now, err := os.Stat(s.name)
	return err != nil || s.stat == nil || s.unusable != nil || s.unwritten != nil || s.unsaved != nil ||
		!os.SameFile(now, s.stat) || !now.ModTime().Equal(s.stat.ModTime()) || now.Size() != s.stat.Size()
}

// read adds the edits in the file to the rules in force.
func (s *store) read() {
	// Stat the file first, so that a change during the read is noticed later.
	var err error
	var text []byte
	s.stat, err = os.Stat(s.name)
	if err == nil {
		text, err = files.ReadText(s.name)
	}
	if err == nil && (s.current == nil || !bytes.Equal(text, s.seen)) {
		var next *version
		next, err = s.after(text)
		if err == nil {
			s.current, s.seen = next, text
		}
	}
	s.unusable = nil
	if err != nil {
		s.unusable = fmt.Errorf("access file %s: %w", s.name, err)
	}
}

// after returns the version that results from a new text of the file.
func (s *store) after(text []byte) (*version, error) {
	next, err := parseVersion(text)
	if err != nil || s.current == nil || s.current.history == nil {
		return next, err
	}
	if next.history == nil {
		return next, checkKeepsRevocations(s.current.file, next.file)
	}
	before, err := Parse(s.seen)
	if err != nil {
		return nil, err
	}
	h := s.current.history
	switch comment := historyLine.Find(text); {
	case comment != nil && !bytes.Equal(comment, historyLine.Find(s.seen)):
		return s.current.merge(next) // the file of another node, as it was sent
	case next.file.Revision < before.Revision:
		return resolve(h.restart(next.file), next, next)
	case s.unwritten != nil:
		// The file is read-only, so its author manages all rules.
		h = h.record(h.values(), next.file, next.file.Revision > s.current.file.Revision)
	default:
		// Without a higher revision, an editor may have saved what it loaded before a revocation.
		h = h.record(settingsOf(before), next.file, next.file.Revision > before.Revision)
	}
	return resolve(h, next, s.current)
}

// checkKeepsRevocations refuses a file that has lost a revocation along with its revision, as one that an editor has emptied. Without
// a revision there is no history, which keeps revocations through other mistakes.
func checkKeepsRevocations(before, after *File) error {
	now := settingsOf(after)
	for _, path := range slices.Sorted(maps.Keys(settingsOf(before))) {
		if !isRevocation(path) || now[path] != "" {
			continue
		}
		// A token that is gone works no more than a revoked one.
		if entry := strings.TrimSuffix(path, revokedField); now[entry] != "" || !strings.HasPrefix(path, tokensList) {
			return fmt.Errorf("it has lost its revision and the revocation of %s; restore both, or add 'revision: %d' to accept the change",
				entry, before.Revision+1)
		}
	}
	return nil
}

// write stores the rules in force. A file with a mistake is left for its author to correct.
func (s *store) write() {
	s.unwritten = nil
	if s.unusable == nil && s.current.history != nil && !bytes.Equal(s.seen, s.current.text) {
		if err := files.Replace(s.name, s.current.text, 0o600); err == nil {
			s.seen = s.current.text
		} else if f, wrong := Parse(s.seen); wrong != nil || !sameRules(f, s.current.file) {
			s.unwritten = fmt.Errorf("%s lacks edits that are in force (revision %d), and cannot be updated: %w",
				s.name, s.current.file.Revision, err)
		}
	}
	if s.stateFile == "" || (s.current.history == nil && s.saved == nil) {
		return
	}
	text, err := json.Marshal(&storeState{string(s.seen), string(s.current.text), s.current.history})
	if err == nil && !bytes.Equal(text, s.saved) {
		err = files.Replace(s.stateFile, text, 0o600)
	}
	s.unsaved = nil
	if err != nil {
		s.unsaved = fmt.Errorf("cannot store the history of the access file: %w", err)
		return
	}
	s.saved = text
}
