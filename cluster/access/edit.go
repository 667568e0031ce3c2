package access

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"

	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/yamlfile"
)

// newFileText is a new access file. Clients with the certificates of 'ringmaster certs' have
// the roles in them.
const newFileText = `# Who may do what in this cluster: see docs/operating/access.md.
# Add tokens with 'ringmaster access token'. The nodes merge their edits of this file.
# Increase the revision when you edit it by hand.
revision: 1
`

// Create writes an access file without tokens, unless it exists.
func Create(name string) error {
	if _, err := os.Stat(name); err == nil {
		return &fs.PathError{Op: "create", Path: name, Err: fs.ErrExist}
	}
	return files.Replace(name, []byte(newFileText), 0o600)
}

// PutToken adds a token to a file, or replaces the one with its name. Comments stay.
func PutToken(name string, t Token) error {
	return edit(name, func(e *editor) error { return e.putToken(&t) })
}

// AddToken adds a token to a file. If a token that is not revoked has its name, the error
// matches fs.ErrExist.
func AddToken(name string, t Token) error {
	return edit(name, func(e *editor) error {
		if slices.ContainsFunc(e.file.Tokens, func(old Token) bool { return old.Name == t.Name && !old.Revoked }) {
			return fmt.Errorf("token %q: %w", t.Name, fs.ErrExist)
		}
		return e.putToken(&t)
	})
}

// Revoke revokes the token with a name, or else certificates: those with the name or serial
// number. It returns "token" or "certificate".
func Revoke(name, revoked string) (what string, err error) {
	err = edit(name, func(e *editor) error {
		for _, t := range e.file.Tokens {
			// A token that was created as NAME on another node may be stored under its second name.
			if t.Name == revoked || t.Name == t.secondName(revoked) {
				what, t.Revoked = "token", true
				if err := e.put("tokens", t.Name, t); err != nil {
					return err
				}
			}
		}
		if what != "" {
			return nil
		}
		what = "certificate"
		return e.put("certificates", revoked, CertificateRule{Name: revoked, Revoked: true})
	})
	return what, err
}

// editor changes single entries of a file and leaves the rest as it is.
type editor struct {
	file *File
	root *yaml.Node
}

func edit(name string, change func(*editor) error) error {
	defer files.Lock(name)()
	text, err := files.ReadText(name)
	if err != nil {
		return fmt.Errorf("access file: %w", err)
	}
	if _, _, err := parseStrictly(text); err != nil {
		return fmt.Errorf("access file %s: %w", name, err)
	}
	changed, err := edited(text, change)
	if err != nil {
		return fmt.Errorf("access file %s: %w", name, err)
	}
	return files.Replace(name, changed, 0o600)
}

// edited returns the text of a file after a change, with the next revision.
func edited(text []byte, change func(*editor) error) ([]byte, error) {
	e := &editor{}
	var err error
	e.file, err = Parse(text)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	// Parse has read the document with the rules. Later ones stay, for their author to correct.
	documents, _ := yamlfile.Documents(text)
	if len(documents) == 0 && len(text) > 0 {
		fmt.Fprintf(&out, "%s\n", bytes.TrimSpace(text)) // the parser drops comments that belong to nothing
	}
	if at := slices.IndexFunc(documents, func(d *yaml.Node) bool { return !yamlfile.IsNull(d.Content[0]) }); at >= 0 {
		documents = documents[at:]
	} else {
		documents = []*yaml.Node{{Kind: yaml.DocumentNode, Content: []*yaml.Node{{Kind: yaml.MappingNode}}}}
	}
	e.root = documents[0].Content[0]
	if err := change(e); err != nil {
		return nil, err
	}
	if e.file.Revision > 0 {
		revision := e.value("revision")
		*revision = yaml.Node{Kind: yaml.ScalarNode, Value: strconv.FormatUint(e.file.Revision+1, 10), LineComment: revision.LineComment}
	}
	keepReadable(e.root, make(map[*yaml.Node]bool))
	// An entry that its author wrote on one line stays on one line.
	encoded, err := yaml.Dump(documents, yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1), yaml.WithAllDocuments())
	if err != nil {
		return nil, err
	}
	out.Write(encoded)
	_, err = Parse(out.Bytes())
	return out.Bytes(), err
}

// keepReadable repairs what an edit may break: it quotes text that needs it, and moves the content of an anchor
// whose entry was replaced to its first alias. anchors are those that precede the node.
func keepReadable(n *yaml.Node, anchors map[*yaml.Node]bool) {
	if yamlfile.NeedsQuotes(n) {
		n.Style = yaml.DoubleQuotedStyle
	}
	if n.Anchor != "" {
		anchors[n] = true
	}
	if n.Tag == "!!merge" {
		n.Tag = "" // the encoder would print it
	}
	for i, child := range n.Content {
		if child.Kind == yaml.AliasNode && !anchors[child.Alias] {
			n.Content[i] = child.Alias
		}
		keepReadable(n.Content[i], anchors)
	}
}

// putToken checks a token first, because the file would leave out an empty list of kinds, which then means no limit.
func (e *editor) putToken(t *Token) error {
	if err := t.check(); err != nil && !t.Revoked {
		return err
	}
	return e.put(tokensList, t.Name, t)
}

// value returns the value of a top-level field, which it adds if it is missing.
func (e *editor) value(field string) *yaml.Node {
	for i := 0; i+1 < len(e.root.Content); i += 2 {
		if e.root.Content[i].Value == field {
			return e.root.Content[i+1]
		}
	}
	value := &yaml.Node{Kind: yaml.SequenceNode}
	e.root.Content = append(e.root.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: field}, value)
	return value
}

// put adds an entry to a list, or replaces the one with its name.
func (e *editor) put(list, name string, entry any) error {
	node := new(yaml.Node)
	if err := node.Encode(entry); err != nil {
		return err
	}
	entries := e.value(list)
	if entries.Kind != yaml.SequenceNode {
		*entries = yaml.Node{Kind: yaml.SequenceNode} // it was empty
	}
	entries.Style = 0
	at := slices.IndexFunc(entries.Content, func(n *yaml.Node) bool {
		var named struct{ Name string }
		return n.Decode(&named) == nil && named.Name == name
	})
	if at < 0 {
		entries.Content = append(entries.Content, node)
		return nil
	}
	node.HeadComment, node.FootComment = entries.Content[at].HeadComment, entries.Content[at].FootComment
	entries.Content[at] = node
	return nil
}
