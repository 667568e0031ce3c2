package auth

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
)

// HiddenKey replaces a key that a client may not see.
const HiddenKey = "(hidden)"

// LimitedToKinds reports whether a client may use only some kinds.
func LimitedToKinds(i *access.Identity) bool { return i.Kinds != nil || i.EndUser() }

func hasKind(i *access.Identity, kind string) bool {
	return slices.Contains(i.Kinds, kind) || slices.ContainsFunc(i.Grants, func(g *access.Identity) bool { return hasKind(g, kind) })
}

// KeyFilter hides the keys of other kinds, and those of topics, from a client that is limited to some kinds.
//
// It works on JSON, because reports also name actors within alerts and errors, which other nodes may have written. That
// covers each new field too. A key may contain any punctuation, so a text ends at its first hidden one.
type KeyFilter struct {
	// Served reports whether any node serves a kind.
	Served func(kind string) bool
}

var (
	// keyStart matches the text before a key: KIND/, "topic NAME/", or a parameter in the audit log.
	keyStart = regexp.MustCompile(`(\btopics? [^/:;]*?)?([\w.-]+)/|\bkey=`)
	// actorInteraction matches the text before KIND/KEY in the interactions of a turn, and topicInteraction that before a topic.
	actorInteraction = regexp.MustCompile(`^(notified|(started|stopped) watching) `)
	topicInteraction = regexp.MustCompile(`^(published to|subscribed to|unsubscribed from) `)
	// nameFields name actors if they have a slash, even of a kind that no node serves any more.
	nameFields = []string{"actor", "actors", "waits_for", "from", "to"}
	// ownFields have the data of an actor that the client may read.
	ownFields = []string{"key", "state", "payload", "request", "reply", "changes"}
)

// Apply returns JSON without the keys that a client may not see.
func (f KeyFilter) Apply(i *access.Identity, text []byte) ([]byte, error) {
	in := json.NewDecoder(bytes.NewReader(text))
	var out []byte
	var field string
	var copied int64
	for {
		before := in.InputOffset()
		token, err := in.Token()
		if errors.Is(err, io.EOF) {
			return append(out, text[copied:]...), nil
		} else if err != nil {
			return nil, err
		}
		value, _ := token.(string)
		if bytes.HasPrefix(text[in.InputOffset():], []byte(":")) {
			field = value
			if slices.Contains(ownFields, field) {
				err = in.Decode(new(json.RawMessage))
			}
		} else if shown := f.hide(i, field, value); shown != value {
			start := before + int64(bytes.IndexByte(text[before:], '"'))
			var quoted []byte
			quoted, err = json.Marshal(shown)
			out = append(append(out, text[copied:start]...), quoted...)
			copied = in.InputOffset()
		}
		if err != nil {
			return nil, err
		}
	}
}

func (f KeyFilter) hide(i *access.Identity, field, text string) string {
	head, _, hasKey := strings.Cut(text, "/")
	switch interaction := field == "interactions"; {
	case !hasKey:
	case field == "full_topic_names", interaction && topicInteraction.MatchString(head):
		return head + "/" + HiddenKey // even if the topic is named like one of the client's kinds
	case slices.Contains(nameFields, field), interaction && actorInteraction.MatchString(head):
		if hasKind(i, actorInteraction.ReplaceAllString(head, "")) {
			return text
		}
		return head + "/" + HiddenKey
	}
	for _, at := range keyStart.FindAllStringSubmatchIndex(text, -1) {
		isActor := at[2] < 0 && at[4] >= 0
		if !isActor || f.isOther(i, text[at[4]:at[5]]) {
			return text[:at[1]] + HiddenKey
		}
	}
	return text
}

func (f KeyFilter) isOther(i *access.Identity, kind string) bool {
	return !hasKind(i, kind) && (actors.ReservedKind(kind) || f.Served(kind))
}
