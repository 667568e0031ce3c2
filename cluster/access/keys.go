package access

import (
	"errors"
	"fmt"
	"strings"
)

// The keys of a grant are patterns, made of segments that are separated by slashes. A segment is
// text with at most one {claim}. The last one may be * instead, which matches any rest.
//
// A value of a claim is only ever compared as text, and matches nothing if it is empty or has a
// slash. So it stays within its segment, and a pattern gives different keys to different values.
const (
	keySeparator = "/"
	anyRest      = "*"
	// subjectClaim is the only claim of a token or certificate: its name.
	subjectClaim = "sub"
)

// cutClaim splits a segment at its {claim}.
func cutClaim(segment string) (before, claim, after string, found bool) {
	before, rest, opens := strings.Cut(segment, "{")
	claim, after, closes := strings.Cut(rest, "}")
	return before, claim, after, opens && closes
}

// checkPattern returns the mistake in a pattern of keys. Without anyClaim, it may name only the
// subject.
func checkPattern(pattern string, anyClaim bool) error {
	if pattern == "" {
		return errors.New("it is empty")
	}
	segments := strings.Split(pattern, keySeparator)
	for i, segment := range segments {
		text := segment
		before, claim, after, found := cutClaim(segment)
		if found {
			text = before + claim + after
		}
		switch {
		case segment == anyRest && i == len(segments)-1:
		case strings.Contains(text, anyRest):
			return errors.New(
				`* must be the whole last segment, as in "{sub}/*"; otherwise the keys of one user could begin like those of another`,
			)
		case strings.ContainsAny(text, "{}") || (found && claim == ""):
			return errors.New(`each segment between slashes has at most one claim in braces, as in "{org}/{sub}"`)
		case found && !anyClaim && claim != subjectClaim:
			return errors.New("tokens and certificates have only the claim {sub}, which is their name")
		}
	}
	return nil
}

// bindKeys gives an end user the keys that valid patterns name. valueOf returns the value of a
// claim, or "".
func (i *Identity) bindKeys(patterns []string, valueOf func(claim string) string) {
	for _, pattern := range patterns {
		pattern, isPrefix := strings.CutSuffix(pattern, anyRest)
		switch key, ok := expand(pattern, valueOf); {
		case ok && isPrefix:
			i.KeyPrefixes = append(i.KeyPrefixes, key)
		case ok:
			i.Keys = append(i.Keys, key)
		}
	}
}

func expand(pattern string, valueOf func(claim string) string) (key string, ok bool) {
	segments := strings.Split(pattern, keySeparator)
	for i, segment := range segments {
		before, claim, after, found := cutClaim(segment)
		if !found {
			continue
		}
		value := valueOf(claim)
		if value == "" || strings.Contains(value, keySeparator) {
			return "", false
		}
		segments[i] = before + value + after
	}
	return strings.Join(segments, keySeparator), true
}

// keysText describes the keys of an end user.
func (i *Identity) keysText() string {
	var texts []string
	for _, key := range i.Keys {
		texts = append(texts, fmt.Sprintf("%.80q", key))
	}
	for _, prefix := range i.KeyPrefixes {
		texts = append(texts, fmt.Sprintf("%.80q", prefix+anyRest))
	}
	if len(texts) == 0 {
		return "it has none, because a claim in the grant's keys is missing, empty or contains a slash"
	}
	return "it has only " + strings.Join(texts, ", ")
}
