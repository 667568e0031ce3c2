package access

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
)

// settings are an access file as values that can be edited independently, by path:
//
//	tokens/ID            the entry is present
//	tokens/ID/role       one of its fields, in JSON; empty fields are left out
//	certificates         the order of a list
//	oidc/ID/grants/ID    an entry of a list within an entry
type settings map[string]string

const (
	tokensList       = "tokens"
	certificatesList = "certificates"
	oidcList         = "oidc"
	usersList        = "users"
	grantsList       = "/grants"
	revokedField     = "/revoked"
	roleField        = "/role"
	kindsField       = "/kinds"
	methodsField     = "/methods"
	keysField        = "/keys"
	readStateField   = "/read_state"
	expiresField     = "/expires"
	ticketKeyField   = "/ticket_key"
	claimsField      = "/claims"
	// present is the value of an entry's own path. It is not JSON.
	present = "+"
)

func isRevocation(path string) bool {
	return strings.HasSuffix(path, revokedField) && strings.Count(path, "/") == 2
}

// fields are pointers to the fields of an entry, by the ends of their paths.
type fields map[string]any

func (g *Grant) fields(more fields) fields {
	maps.Copy(more, fields{
		roleField: &g.Roles, kindsField: &g.Kinds, methodsField: &g.Methods, keysField: &g.Keys, readStateField: &g.ReadState,
	})
	return more
}

func (t *Token) fields() fields {
	return t.Grant.fields(fields{
		"/name": &t.Name, "/hash": (*hexHash)(&t.Hash),
		expiresField: &t.Expires.Time, revokedField: &t.Revoked, ticketKeyField: &t.TicketKey,
	})
}

func (c *CertificateRule) fields() fields {
	return c.Grant.fields(fields{"/name": &c.Name, revokedField: &c.Revoked})
}

func (c *OIDCConfig) fields() fields {
	return fields{"/issuer": &c.Issuer, "/audience": &c.Audience, "/name": &c.Name, "/claim": &c.Claim, claimsField: &c.Claims}
}

func (u *UserRule) fields() fields { return fields{revokedField: &u.Revoked} }

func (g *OIDCGrant) fields() fields { return g.Grant.fields(fields{"/value": &g.Value}) }

// A token is identified by its hash: its name may be used again after a revocation.
func (t *Token) id() string           { return hex.EncodeToString(t.Hash[:8]) }
func (c *CertificateRule) id() string { return c.Name }
func (c *OIDCConfig) id() string      { return c.Issuer + " " + c.Audience + " " + c.claim() }
func (g *OIDCGrant) id() string       { return cmp.Or(g.Value, "(all users)") }
func (u *UserRule) id() string        { return u.Name }

// listEntry is a pointer to an entry of a list.
type listEntry[T any] interface {
	*T
	id() string
	fields() fields
}

// hexHash is a Hash with a short JSON form.
type hexHash Hash

// MarshalText implements encoding.TextMarshaler.
func (h *hexHash) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *hexHash) UnmarshalText(text []byte) error {
	raw, err := hex.AppendDecode(nil, text)
	copy(h[:], raw)
	return err
}

func settingsOf(f *File) settings {
	s := make(settings)
	putList(s, tokensList, f.Tokens)
	delete(s, tokensList) // their order has no meaning
	putList(s, certificatesList, f.Certificates)
	putList(s, usersList, f.Users)
	for i, path := range putList(s, oidcList, f.OIDC) {
		putList(s, path+grantsList, f.OIDC[i].Grants)
	}
	return s
}

// putList adds the settings of a list and returns the paths of its entries.
func putList[T any, P listEntry[T]](s settings, list string, entries []T) (paths []string) {
	var order []string
	for i := range entries {
		e := P(&entries[i])
		id := url.QueryEscape(e.id())
		for s[list+"/"+id] != "" {
			id += "*" // a duplicate
		}
		path := list + "/" + id
		s[path] = present
		order = append(order, id)
		paths = append(paths, path)
		for name, field := range e.fields() {
			if t, ok := field.(*time.Time); ok {
				if t.IsZero() {
					continue
				}
				field = t.UTC().Truncate(time.Second) // as the file is written
			}
			if value := toJSON(field); !slices.Contains([]string{"null", "false", `""`, "[]"}, value) {
				s[path+name] = value
			}
		}
	}
	if len(order) > 0 {
		s[list] = strings.Join(order, " ")
	}
	return paths
}

// listOf returns the entries of a list, and their paths.
func listOf[T any, P listEntry[T]](s settings, list string) (entries []T, paths []string) {
	for path, value := range s {
		rest, ok := strings.CutPrefix(path, list+"/")
		if (list == certificatesList || list == usersList) && isRevocation(path) {
			rest = strings.TrimSuffix(rest, revokedField)
			value = present // the revocation needs its entry
		}
		if ok && value == present && !strings.Contains(rest, "/") {
			paths = append(paths, list+"/"+rest)
		}
	}
	// Entries that were added concurrently with a change of the order come last.
	rank := make(map[string]int)
	order := strings.Fields(s[list])
	for i, id := range order {
		rank[list+"/"+id] = i - len(order)
	}
	slices.SortFunc(paths, func(a, b string) int { return cmp.Or(cmp.Compare(rank[a], rank[b]), strings.Compare(a, b)) })
	paths = slices.Compact(paths)
	entries = make([]T, len(paths))
	for i, path := range paths {
		for name, field := range P(&entries[i]).fields() {
			_ = json.Unmarshal([]byte(s[path+name]), field) // a missing field stays empty
		}
	}
	return entries, paths
}

// file returns the file that has the settings. It leaves out entries that concurrent edits
// have left without rights, and renames tokens that were created with the same name.
func (s settings) file() *File {
	f := new(File)
	f.Tokens, _ = listOf[Token](s, tokensList)
	f.Tokens = slices.DeleteFunc(f.Tokens, func(t Token) bool {
		return t.Name == "" || t.Hash == Hash{} || (t.check() != nil && !t.Revoked)
	})
	names := make(map[string]bool)
	for _, revoked := range []bool{false, true} { // a valid token keeps its name
		for i := range f.Tokens {
			if t := &f.Tokens[i]; t.Revoked == revoked {
				for names[t.Name] {
					t.Name = t.secondName(t.Name)
				}
				names[t.Name] = true
			}
		}
	}
	var paths []string
	f.Certificates, paths = listOf[CertificateRule](s, certificatesList)
	for i := range f.Certificates {
		c := &f.Certificates[i]
		c.Name = idIn(paths[i], certificatesList)
		// Without its entry, the certificate would have the roles in it again.
		c.Revoked = c.Revoked || c.check("", false) != nil
	}
	f.Users, paths = listOf[UserRule](s, usersList)
	for i := range f.Users {
		f.Users[i].Name = idIn(paths[i], usersList)
	}
	f.Users = slices.DeleteFunc(f.Users, func(u UserRule) bool { return !u.Revoked })
	f.OIDC, paths = listOf[OIDCConfig](s, oidcList)
	for i, path := range paths {
		grants, _ := listOf[OIDCGrant](s, path+grantsList)
		f.OIDC[i].Grants = slices.DeleteFunc(grants, func(g OIDCGrant) bool {
			return g.check("", true) != nil || (g.Value == "" && g.Keys == nil)
		})
	}
	f.OIDC = slices.DeleteFunc(f.OIDC, func(c OIDCConfig) bool { return c.check() != nil })
	return f
}

// idIn returns the ID in the path of an entry.
func idIn(path, list string) string {
	id, _ := url.QueryUnescape(strings.TrimRight(strings.TrimPrefix(path, list+"/"), "*")) // putList escaped it
	return id
}

// secondName is the name of a token whose name another token has, too.
func (t *Token) secondName(name string) string { return fmt.Sprintf("%s-%x", name, t.Hash[:4]) }
