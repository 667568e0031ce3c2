package access

import (
	"bytes"
	"maps"
	"slices"

	"go.yaml.in/yaml/v4"
)

// version is one state of an access file. It does not change.
type version struct {
	// text has no history comment.
	text []byte
	file *File
	// history is nil for a file without a revision.
	history *history
}

// parseVersion reads a file with the history in it, or else as the beginning of one.
func parseVersion(text []byte) (*version, error) {
	f, err := Parse(text)
	if err != nil {
		return nil, err
	}
	v := &version{text: withoutHistory(text), file: f}
	if f.Revision > 0 {
		v.history = historyIn(text, f)
		if v.history == nil {
			v.history = newHistory(f)
		}
	}
	return v, nil
}

// withHistory returns the text for other nodes.
func (v *version) withHistory() []byte {
	if v.history == nil {
		return v.text
	}
	return slices.Concat(v.history.comment(), v.text)
}

// sameRules reports whether two files differ at most in form and revision.
func sameRules(a, b *File) bool { return maps.Equal(settingsOf(a), settingsOf(b)) }

// merge returns the version with the edits of both.
func (v *version) merge(other *version) (*version, error) {
	return resolve(v.history.merge(other.history), v, other)
}

// resolve returns the version that has the rules of a history. That is the one of a and b with
// the higher revision, unless it lacks edits: then it is its successor.
func resolve(h *history, a, b *version) (*version, error) {
	h = h.withWithdrawals()
	want := h.values().file()
	tie := a.file.Revision == b.file.Revision
	if b.file.Revision > a.file.Revision || (tie && !sameRules(a.file, want)) {
		a, b = b, a
	}
	next := &version{text: a.text, file: a.file}
	// Programs without histories take only a file with a higher revision.
	if !sameRules(a.file, want) || (tie && !sameRules(b.file, want)) {
		var err error
		next.text, err = edited(a.text, func(e *editor) error { return e.replace(want) })
		if err != nil {
			return nil, err
		}
		next.file, err = Parse(next.text)
		if err != nil {
			return nil, err
		}
	}
	next.history = h.record(h.values(), next.file, false)
	return next, nil
}

// replace gives the file the rules of another one. Unchanged entries keep their form and their
// comments.
func (e *editor) replace(f *File) error {
	// Tokens have no order, so they stay where they are.
	at := make(map[Hash]int)
	for i := range e.file.Tokens {
		at[e.file.Tokens[i].Hash] = i - len(e.file.Tokens)
	}
	tokens := slices.SortedStableFunc(slices.Values(f.Tokens), func(a, b Token) int { return at[a.Hash] - at[b.Hash] })
	if err := replaceList(e, tokensList, e.file.Tokens, tokens); err != nil {
		return err
	}
	if err := replaceList(e, certificatesList, e.file.Certificates, f.Certificates); err != nil {
		return err
	}
	if err := replaceList(e, usersList, e.file.Users, f.Users); err != nil {
		return err
	}
	return replaceList(e, oidcList, e.file.OIDC, f.OIDC)
}

func replaceList[T any, P listEntry[T]](e *editor, list string, old, entries []T) error {
	if len(old) == 0 && len(entries) == 0 {
		return nil
	}
	node := e.value(list)
	at := make(map[string]int)
	for i := range min(len(old), len(node.Content)) {
		at[P(&old[i]).id()] = i
	}
	content := make([]*yaml.Node, len(entries))
	for i := range entries {
		content[i] = new(yaml.Node)
		if err := content[i].Encode(&entries[i]); err != nil {
			return err
		}
		j, known := at[P(&entries[i]).id()]
		if !known {
			continue
		}
		if was := node.Content[j]; sameYAML(&old[j], &entries[i]) && !hasAlias(was) {
			content[i] = was
		} else {
			content[i].HeadComment, content[i].FootComment = was.HeadComment, was.FootComment
		}
	}
	node.Kind = yaml.SequenceNode
	node.Tag, node.Value = "", ""
	node.Style = 0
	node.Content = content
	return nil
}

func sameYAML(a, b any) bool {
	x, errX := yaml.Marshal(a)
	y, errY := yaml.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// hasAlias reports whether a node refers to another one, which may be gone after an edit.
func hasAlias(n *yaml.Node) bool {
	return n.Kind == yaml.AliasNode || slices.ContainsFunc(n.Content, hasAlias)
}
