package access

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/ringmaster/ringmaster/internal/yamlfile"
)

// A shadowedError is a rule that can never apply, because another one takes all its clients. Its author has usually meant to take a
// right away.
type shadowedError struct {
	line, otherLine int
	// rule names the rule without its line, which edits change.
	rule, advice string
}

// Error implements error.
func (e *shadowedError) Error() string {
	return fmt.Sprintf("line %d: %s conflicts with the entry in line %d; %s", e.line, e.rule, e.otherLine, e.advice)
}

// shadowed returns the rules that can never apply, with their lines in root. A revocation always applies. It may follow the entry
// that it ends, because refusing the file would leave that entry in force.
func (f *File) shadowed(root *yaml.Node) []*shadowedError {
	return slices.Concat(f.shadowedTokens(root), f.shadowedCertificates(root), f.shadowedGrants(root))
}

// firstLines has the line of the first entry with each key.
type firstLines map[string]int

// before records an entry, and returns the line of an earlier one with its key.
func (lines firstLines) before(key string, line int) (earlier int, found bool) {
	earlier, found = lines[key]
	if !found {
		lines[key] = line
	}
	return earlier, found
}

func (f *File) shadowedTokens(root *yaml.Node) (found []*shadowedError) {
	const advice = "keep one of the two, or create another token with 'ringmaster access token'"
	lines := make(firstLines)
	for i, t := range f.Tokens {
		line := yamlfile.Item(root, tokensList, i).Line
		if other, repeated := lines.before(t.Hash.String(), line); repeated && !t.Revoked {
			found = append(found, &shadowedError{line, other, "the hash of token " + t.Name, advice})
		}
		if other, repeated := lines.before(t.TicketKey, line); repeated && !t.Revoked && t.TicketKey != "" {
			found = append(found, &shadowedError{line, other, "the ticket_key of token " + t.Name, advice})
		}
	}
	return found
}

func (f *File) shadowedCertificates(root *yaml.Node) (found []*shadowedError) {
	lines := make(firstLines)
	for i, c := range f.Certificates {
		line := yamlfile.Item(root, certificatesList, i).Line
		if other, repeated := lines.before(c.subject(), line); repeated && !c.Revoked {
			found = append(found, &shadowedError{line, other, "the rule for certificate " + c.Name, "keep one of the two"})
		}
	}
	return found
}

// serialDigitsMin tells serial numbers from names such as db1 and DB1, which are hexadecimal too.
const serialDigitsMin = 8

// subject returns the name of a rule, with one spelling for each serial number.
func (c *CertificateRule) subject() string {
	serial := serialText(c.Name)
	isMarked := strings.Contains(c.Name, ":") || strings.HasPrefix(strings.ToLower(c.Name), "0x")
	if strings.Trim(serial, "0123456789abcdef") == "" && (isMarked || len(serial) >= serialDigitsMin) {
		return serial
	}
	return c.Name
}

func (f *File) shadowedGrants(root *yaml.Node) (found []*shadowedError) {
	lines := make(firstLines)
	for i, c := range f.OIDC {
		entry := yamlfile.Item(root, oidcList, i)
		allUsers := fmt.Sprintf("%q %q", c.Issuer, c.Audience)
		for j, g := range c.Grants {
			line := yamlfile.Item(entry, "grants", j).Line
			rule := g.nameAt(&c)
			if other, follows := lines[allUsers]; follows {
				found = append(found, &shadowedError{line, other, rule, "the first match applies, so put the grant without a value last"})
			} else if g.Value == "" {
				lines[allUsers] = line
			} else if other, repeated := lines.before(fmt.Sprintf("%s %q %q", allUsers, c.claim(), g.Value), line); repeated {
				found = append(found, &shadowedError{line, other, rule, "the first match applies, so keep one of the two"})
			}
		}
	}
	return found
}

// checkShadowed returns the first rule in a text that can never apply, unless the rules in force have that mistake too. An earlier
// release or a merge may have put it in force, and it must not block other edits.
func checkShadowed(f *File, root *yaml.Node, inForce *File) error {
	known := make(map[string]int)
	for _, e := range inForce.shadowed(new(yaml.Node)) {
		known[e.rule]++
	}
	for _, e := range f.shadowed(root) {
		if known[e.rule] == 0 {
			return e
		}
		known[e.rule]--
	}
	return nil
}
