package errtext

import "testing"

// Never change these messages: released programs send them, or have stored them.
func TestReleasedMessagesAreRecognized(t *testing.T) {
	for message, phrase := range map[string]Phrase{
		"Add of counter/a panicked: boom; nothing was changed":                     Panicked,
		"the transaction names account/a twice; each actor runs one command in it": Transaction,
		"the request had already run; its reply was erased with the actor":         ReplyErased,
		`step "charge": declined`: Step,
		"the deadline has passed; the function could not finish (panic)":                     FunctionFailed,
		"the stored a.B does not decode as a.C":                                              Undecodable,
		"Restore the code that started the run, and make the change in a new":                RestoreCode,
		"Deploy one with workflow.KeepVersion(2, ...)":                                       DeployVersion,
		"reads of one moment need a finalized upgrade: once every node runs the new version": NeedFinalizedUpgrade,
		"the request had already run; its reply was too large to be stored for retries":      ReplyTooLarge,
		"the question is empty or unknown to this node":                                      UnknownQuestion,
		`the filter is invalid at "in (1)": expected =, <, <=, >, >= or "starts with"`:       UnknownOperator,
		`there is no parameter "order"; this path takes after, limit`:                        UnknownParameter,
		"the path of a call is /v1/actors/{kind}/{key}/{method}":                             UnknownPath,
	} {
		if !phrase.In(message) {
			t.Errorf("%q does not have %q; keep the released wording", message, []string(phrase))
		}
	}
}

func TestRewordedPhraseMatchesBothWordings(t *testing.T) {
	phrase := Phrase{"crashed", "panicked"}
	if got := phrase.String(); got != "crashed" {
		t.Errorf("the phrase is written as %q", got)
	}
	for message, want := range map[string]string{
		"Add crashed: secret":               "secret",
		"Add panicked: secret":              "secret",
		"Add panicked: secret crashed: too": "secret crashed: too",
	} {
		before, after, found := phrase.Between(" ", ": ").Cut(message)
		if before != "Add" || after != want || !found || !phrase.In(message) || phrase.Starts(message) {
			t.Errorf("%q is cut into %q and %q (%v)", message, before, after, found)
		}
	}
	const other = "Add did not return"
	if before, _, found := phrase.Cut(other); before != other || found || phrase.In(other) {
		t.Errorf("%q has the phrase after %q", other, before)
	}
}

func TestWithoutAdvice(t *testing.T) {
	for _, advice := range []string{"", ". Restore the code that started the run", ". Deploy one with workflow.KeepVersion(2, ...)"} {
		if got := WithoutAdvice("it differs. A lot" + advice); got != "it differs. A lot" {
			t.Errorf("with the advice %q: got %q", advice, got)
		}
	}
}

func TestFunctionFailure(t *testing.T) {
	for message, want := range map[string]string{
		"late; the function could not finish (panic)":                                          "panic",
		"late; the function could not finish (panic); the function could not finish (invalid)": "invalid",
		"a child; the function could not finish (panic), so it failed (twice)":                 "",
		"late (panic)": "",
	} {
		if got := FunctionFailure(message); got != want {
			t.Errorf("%q: got %q, want %q", message, got, want)
		}
	}
}
