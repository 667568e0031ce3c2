package model

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

// Mock serves POST /chat/completions with a fixed answer, one word at a time. Two words in a
// question cause faults: "flaky" breaks the first stream, and "outage" fails three requests of four.
type Mock struct {
	// Pace, if set, replaces the pause before each word. It gets the word's index in the answer, and
	// must return when the context ends.
	Pace func(ctx context.Context, word int)

	outages atomic.Int64
}

// flakyWords is how many words a flaky stream has before it breaks.
const flakyWords = 12

// MockAnswer returns the mock's whole answer to a question.
func MockAnswer(question string) string {
	return "You asked: “" + question + "” I am only a mock, so I will explain how this answer reaches you.\n\n" +
		"A task reads my words and reports them to your conversation, which stores them on three nodes. " +
		"Your browser follows a live query on one of them.\n\n" +
		"Reload the page now, or kill a node. If the task dies with it, another node asks me to continue " +
		"after the last stored word. You will see each word exactly once."
}

// ServeHTTP implements [http.Handler].
func (m *Mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body request
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 4<<20)).Decode(&body); err != nil || len(body.Messages) == 0 {
		http.Error(w, `{"error":{"message":"expected JSON with messages"}}`, http.StatusBadRequest)
		return
	}
	n := len(body.Messages)
	question, written := body.Messages[n-1].Content, ""
	if question == continuation && n >= 3 {
		question, written = body.Messages[n-3].Content, body.Messages[n-2].Content
	}
	if strings.Contains(question, "outage") && m.outages.Add(1)%4 != 0 {
		http.Error(w, `{"error":{"message":"the mock is overloaded"}}`, http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	offset := 0
	for i, word := range strings.SplitAfter(MockAnswer(question), " ") {
		offset += len(word)
		if offset <= len(written) {
			continue
		}
		if i == flakyWords && written == "" && strings.Contains(question, "flaky") {
			return
		}
		m.pause(r.Context(), i)
		if r.Context().Err() != nil {
			return
		}
		data, _ := json.Marshal(chunk{Choices: []choice{{message{Content: word}}}}) // strings always encode
		fmt.Fprintf(w, "data: %s\n\n", data)
		_ = http.NewResponseController(w).Flush() // fails only if the client is gone
	}
	fmt.Fprint(w, "data: [DONE]\n\n")
}

// pause is long enough for a reader to kill a node during an answer.
func (m *Mock) pause(ctx context.Context, word int) {
	if m.Pace != nil {
		m.Pace(ctx, word)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 150*time.Millisecond)
	defer cancel()
	<-ctx.Done()
}
