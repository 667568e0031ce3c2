package loglimit

import "testing"

func TestOneMessagePerKeyAndInterval(t *testing.T) {
	var l Limiter[string]
	if !l.Allow("a") || !l.Allow("b") {
		t.Error("the first message of a key was suppressed")
	}
	if l.Allow("a") {
		t.Error("a repeated message was allowed")
	}
	l.allowed["a"] = l.allowed["a"].Add(-Interval)
	if !l.Allow("a") || l.Allow("a") {
		t.Error("want exactly one message after the interval")
	}
}

func TestMemoryIsBounded(t *testing.T) {
	var l Limiter[int]
	for key := range 3 * keysMax {
		if !l.Allow(key) || len(l.allowed) > keysMax {
			t.Fatalf("key %d was suppressed, or %d keys are too many", key, len(l.allowed))
		}
	}
}
