// Package errtext has the only parts of Ringmaster's own error messages that its code may look for.
//
// Code tells errors apart by their codes, their fields and errors.Is. Released programs send or store some facts
// only as text, and their nodes and data must stay usable. This package lists those texts. A message that still
// states such a fact takes its words from here, so the rest of the message can be reworded freely.
package errtext

import (
	"slices"
	"strings"
)

// A Phrase is a part of a message, in all its wordings. This program writes the first one, and recognizes all. To
// reword a phrase, put the new wording in front, and keep the released ones.
type Phrase []string

// Phrases that this program writes too.
var (
	// Panicked follows the name of user code that panicked, and precedes the value of the panic.
	Panicked = Phrase{"panicked"}
	// Transaction starts the refusal of a whole transaction, as opposed to that of the call that began it.
	Transaction = Phrase{"the transaction"}
	// ReplyErased is in the answer to a repeated request whose actor has nothing left to read.
	ReplyErased = Phrase{"reply was erased"}
	// Step precedes the quoted name of the step in the error of a workflow.
	Step = Phrase{"step"}
	// FunctionFailed precedes a code in parentheses, at the end of the failure of a run that went on without its function.
	FunctionFailed = Phrase{"the function could not finish"}
	// Undecodable is in the reason of a run that is parked because of a stored message.
	Undecodable = Phrase{"does not decode as"}
	// RestoreCode and DeployVersion start the advice at the end of the reason of a parked run.
	RestoreCode   = Phrase{"Restore the code"}
	DeployVersion = Phrase{"Deploy one"}
	// NeedFinalizedUpgrade follows the name of a feature that the cluster's level does not allow.
	NeedFinalizedUpgrade = Phrase{"need a finalized upgrade"}
	// BelongsToCluster precedes a node's cluster ID and a comma, when it refuses gossip from another cluster.
	BelongsToCluster = Phrase{"it belongs to cluster"}
)

// Phrases in the failure of a turn whose text protobuf refuses. Protobuf does not export that error.
var (
	NotEncoded  = Phrase{"does not encode"}
	InvalidUTF8 = Phrase{"contains invalid UTF-8"}
)

// WithBytesAdvice adds advice to protobuf's complaint about a string field, and returns other texts unchanged.
func WithBytesAdvice(text string) string {
	if !InvalidUTF8.In(text) {
		return text
	}
	return text + "; use a bytes field for binary data, such as a key from actors.OrderedKey"
}

// Phrases that matter only when an earlier release writes them.
var (
	// ReplyTooLarge marks a dropped reply from the releases that lack Reply.reply_dropped.
	ReplyTooLarge = Phrase{"reply was too large"}
	// UnknownQuestion refuses a question that the node does not know.
	UnknownQuestion = Phrase{"the question is empty"}
	// UnknownOperator refuses "in" and != in a filter.
	UnknownOperator = Phrase{`expected =, <, <=, >, >= or "starts with"`}
	// EmptyFilter refuses a list that has an order but no filter.
	EmptyFilter = Phrase{"the filter ends too early: expected a condition"}
	// LargeFilter refuses a filter that exceeds the limits before 0.7.0.
	LargeFilter = Phrase{"more than 100 values", "more than 100 ranges", "and the limit is 16384"}
	// UnknownParameter refuses a URL parameter that the node does not know.
	UnknownParameter = Phrase{"there is no parameter"}
	// UnknownPath refuses the path of a live query.
	UnknownPath = Phrase{"the path of a call is "}
)

// String returns the wording to write.
func (p Phrase) String() string { return p[0] }

// Between returns the phrase with a text before it and a text after it.
func (p Phrase) Between(before, after string) Phrase {
	longer := make(Phrase, len(p))
	for i, wording := range p {
		longer[i] = before + wording + after
	}
	return longer
}

// In reports whether a message contains the phrase.
func (p Phrase) In(message string) bool {
	return slices.ContainsFunc(p, func(wording string) bool { return strings.Contains(message, wording) })
}

// Starts reports whether a message starts with the phrase.
func (p Phrase) Starts(message string) bool {
	return slices.ContainsFunc(p, func(wording string) bool { return strings.HasPrefix(message, wording) })
}

// Cut is [strings.Cut] at the first occurrence of any wording.
func (p Phrase) Cut(message string) (before, after string, found bool) {
	before = message
	for _, wording := range p {
		if b, a, ok := strings.Cut(message, wording); ok && len(b) < len(before) {
			before, after, found = b, a, true
		}
	}
	return before, after, found
}

// WithoutAdvice returns the reason of a parked run without the advice at its end.
func WithoutAdvice(reason string) string {
	reason, _, _ = slices.Concat(RestoreCode, DeployVersion).Between(". ", "").Cut(reason)
	return reason
}

// FunctionFailure returns the code with which a message ends after [FunctionFailed], or "".
func FunctionFailure(message string) string {
	for _, wording := range FunctionFailed.Between("; ", " (") {
		if _, after, found := strings.CutLast(message, wording); found {
			if code, rest, closed := strings.Cut(after, ")"); closed && rest == "" {
				return code
			}
		}
	}
	return ""
}
