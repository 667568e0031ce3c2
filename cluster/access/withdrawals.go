package access

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

// A withdrawal is an edit of a setting that took a right away. Of two edits of one setting, a merge keeps only the later one, whose
// author may not have known of the other. So the history also keeps each withdrawal, and applies it to whichever value wins, until
// an edit on a node that knows the withdrawal gives the right back.
//
// A withdrawal is stored in the path of a setting without a value. Nodes of 0.7.0 take that for a removed setting, and pass it on.
type withdrawal struct {
	Path   string `json:"path"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	// Edit tells it from an earlier withdrawal of the same right.
	Edit uint64 `json:"edit"`
}

const withdrawalPrefix = "withdrawn "

// The states of a withdrawal, as the Edit of its setting. A merge keeps the higher one.
const (
	withdrawalActive = 1
	withdrawalEnded  = 2
)

// withdrawals returns the active withdrawals, by their paths in the history.
func (h *history) withdrawals() map[string]withdrawal {
	all := make(map[string]withdrawal)
	for path, s := range h.Settings {
		var w withdrawal
		text, ok := strings.CutPrefix(path, withdrawalPrefix)
		if ok && s.Edit == withdrawalActive && json.Unmarshal([]byte(text), &w) == nil {
			all[path] = w
		}
	}
	return all
}

// addWithdrawal stores an edit of a setting, if it has taken a right away.
func (h *history) addWithdrawal(path, before, after string) {
	w := withdrawal{path, before, after, h.Settings[path].Edit}
	if key := withdrawalPrefix + toJSON(w); w.forbids(before) && h.Settings[key].Edit == 0 {
		h.Settings[key] = setting{Edit: withdrawalActive}
	}
}

// recordWithdrawals stores what an edit has taken away, and ends the withdrawals of what it has given back. previous is the history
// without the edit, and before are the settings that its author saw.
func (h *history) recordWithdrawals(previous *history, before settings) {
	after := h.values()
	for key, w := range previous.withdrawals() {
		// The author of a stale file has kept the right, not given it back.
		isStale := before.has(w.Path) && w.forbids(before[w.Path])
		if after.has(w.Path) && w.forbids(after[w.Path]) && !isStale {
			h.Settings[key] = setting{Edit: withdrawalEnded}
			h.addWithdrawal(w.Path, w.Before, after[w.Path]) // what is left of it
		}
	}
	for path, s := range h.Settings {
		isEdited := s != previous.Settings[path] && !strings.HasPrefix(path, withdrawalPrefix)
		if !isEdited || !after.has(path) {
			continue
		}
		switch {
		case before.has(path):
			h.addWithdrawal(path, before[path], s.Value)
		case strings.HasPrefix(path, tokensList):
			// No other node can have created the same token.
		case fieldOf(path) == roleField:
			// Another node may add a rule for the same clients, so a new rule withdraws all that it doesn't grant.
			h.addWithdrawal(path, toJSON(RoleList{RoleAdmin}), s.Value)
			if reads := strings.TrimSuffix(path, roleField) + readStateField; after[reads] == "" {
				h.addWithdrawal(reads, "true", "")
			}
		default:
			h.addWithdrawal(path, "", s.Value)
		}
	}
}

// has reports whether the settings have the entry to which a path belongs. An entry's own path, and its revocation, need none.
func (s settings) has(path string) bool {
	isField := strings.Count(path, "/")%2 == 0 && strings.Contains(path, "/")
	return !isField || isRevocation(path) || s[strings.TrimSuffix(path, fieldOf(path))] != ""
}

// fieldOf returns the end of a path, such as /role.
func fieldOf(path string) string { return path[max(strings.LastIndex(path, "/"), 0):] }

// withWithdrawals returns the history after all active withdrawals were applied to its values.
func (h *history) withWithdrawals() *history {
	all := h.withdrawals()
	values := h.values()
	byPath := make(map[string][]withdrawal)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if w := all[key]; values.has(w.Path) {
			byPath[w.Path] = append(byPath[w.Path], w)
		}
	}
	next := h.clone()
	for path, list := range byPath {
		applyAll := func(value string) string {
			for _, w := range list {
				value = w.apply(value)
			}
			return value
		}
		// Orders of grants can contradict each other. The later one then stays, so that the files stop changing.
		if value := applyAll(values[path]); value != values[path] && applyAll(value) == value {
			next.Settings[path] = setting{Edit: h.Settings[path].Edit + 1, Value: value}
		}
	}
	return next
}

// endOverridden ends the withdrawals that the rules in force don't obey. Only 0.7.0 stores such a history, after an edit that has
// given a right back.
func (h *history) endOverridden() {
	values := h.values()
	for key, w := range h.withdrawals() {
		if values.has(w.Path) && w.forbids(values[w.Path]) {
			h.Settings[key] = setting{Edit: withdrawalEnded}
		}
	}
}

func (w withdrawal) forbids(value string) bool { return w.apply(value) != value }

// apply returns a value of the setting without the rights that the edit took away.
func (w withdrawal) apply(value string) string {
	isOIDC := strings.HasPrefix(w.Path, oidcList)
	switch field := fieldOf(w.Path); {
	case w.Before == present:
		// The removal of a rule for a certificate or a user may just as well give rights.
		if isOIDC || strings.HasPrefix(w.Path, tokensList) {
			return ""
		}
	case strings.Count(w.Path, "/")%2 == 1: // a new entry
	case isOIDC && (w.Path == oidcList || field == grantsList):
		return w.applyToOrder(value)
	case field == revokedField:
		if w.After != "" {
			return w.After
		}
	case field == roleField:
		lost := rightsOf(fromJSON[RoleList](w.Before)...) &^ rightsOf(fromJSON[RoleList](w.After)...)
		return listValue(fromJSON[RoleList](value).limitedTo(^lost))
	case field == kindsField, field == methodsField:
		return w.applyToLimit(value)
	case field == keysField, field == claimsField:
		return listValue(w.withoutRemoved(value))
	case field == expiresField:
		if endsBefore(w.After, w.Before) && endsBefore(w.After, value) {
			return w.After
		}
	case field == readStateField, field == ticketKeyField:
		if w.Before != "" && (w.After == "" || value == w.Before) {
			return w.After
		}
	}
	return value
}

// applyToLimit is apply for a list whose absence allows everything. If no item is left, the result is an empty list.
func (w withdrawal) applyToLimit(value string) string {
	switch {
	case w.After == "":
		return value
	case w.Before == "":
		return toJSON(intersect(fromJSON[[]string](value), fromJSON[[]string](w.After)))
	case value != "":
		return toJSON(w.withoutRemoved(value))
	case len(w.withoutRemoved(w.Before)) < len(fromJSON[[]string](w.Before)):
		return w.After // no list can say "all but these"
	}
	return value
}

// withoutRemoved returns the items of a list that the edit did not remove.
func (w withdrawal) withoutRemoved(value string) []string {
	before := fromJSON[[]string](w.Before)
	after := fromJSON[[]string](w.After)
	return slices.DeleteFunc(fromJSON[[]string](value), func(item string) bool {
		return slices.Contains(before, item) && !slices.Contains(after, item)
	})
}

// applyToOrder is apply for a list in which the first match counts. An entry that the edit has put before others stays before them.
func (w withdrawal) applyToOrder(value string) string {
	before := strings.Fields(w.Before)
	after := strings.Fields(w.After)
	order := strings.Fields(value)
	for i, id := range slices.Backward(after) {
		was := slices.Index(before, id)
		isPassed := func(other string) bool {
			otherWas := slices.Index(before, other)
			return otherWas >= 0 && (was < 0 || otherWas < was) && slices.Contains(after[i+1:], other)
		}
		at := slices.Index(order, id)
		if first := slices.IndexFunc(order, isPassed); first >= 0 && (at < 0 || at > first) {
			order = slices.Insert(slices.DeleteFunc(order, func(other string) bool { return other == id }), first, id)
		}
	}
	return strings.Join(order, " ")
}

// endsBefore compares two values of expires, where "" is never.
func endsBefore(a, b string) bool {
	return a != "" && (b == "" || fromJSON[time.Time](a).Before(fromJSON[time.Time](b)))
}

// listValue returns the value of a setting that is left out if it has no items.
func listValue(items []string) string {
	if len(items) == 0 {
		return ""
	}
	return toJSON(items)
}

func toJSON(value any) string {
	text, _ := json.Marshal(value) // all settings have a JSON form
	return string(text)
}

func fromJSON[T any](text string) (value T) {
	_ = json.Unmarshal([]byte(text), &value) // a missing setting stays empty
	return value
}
