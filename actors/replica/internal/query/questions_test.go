package query

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestOnlyNumberedRequestsHaveAnOutcome(t *testing.T) {
	if checkRequest(&messages.RequestID{}) == nil {
		t.Error("a request without a client was accepted")
	}
	if err := checkRequest(&messages.RequestID{Client: []byte("0123456789abcdef")}); err != nil {
		t.Errorf("a client's request: %v", err)
	}
}
