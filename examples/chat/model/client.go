// Package model calls a language model through the streaming chat completions API that OpenAI
// defined and many servers offer. It also has a mock of such a server.
package model

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/chat/chatpb"
)

// Client calls one model.
type Client struct {
	// URL is the API's base, such as https://api.example/v1.
	URL string
	// Name selects the model.
	Name string
	// Key is the API key, or empty.
	Key string
}

// request is the body of POST /chat/completions.
type request struct {
	Model    string    `json:"model"`
	Messages []message `json:"messages"`
	Stream   bool      `json:"stream"`
}

type message struct {
	Role    string `json:"role,omitempty"`
	Content string `json:"content"`
}

// chunk is the data of one server-sent event.
type chunk struct {
	Choices []choice `json:"choices"`
	Error   any      `json:"error,omitempty"`
}

type choice struct {
	Delta message `json:"delta"`
}

// continuation follows an unfinished answer. The API has no standard way to resume one.
const continuation = "Your answer was cut off. Continue exactly where it ends. Repeat nothing, and add no introduction."

// Stream answers a prompt, and passes each new piece of text to emit.
func (c Client) Stream(ctx context.Context, prompt *pb.Prompt, emit func(text string) error) error {
	body := request{Model: c.Name, Stream: true}
	for _, m := range prompt.GetMessages() {
		body.Messages = append(body.Messages, message{m.GetRole(), m.GetContent()})
	}
	if n := len(body.Messages); n > 0 && body.Messages[n-1].Role == "assistant" {
		body.Messages = append(body.Messages, message{"user", continuation})
	}
	encoded, _ := json.Marshal(body) // strings always encode
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(c.URL, "/")+"/chat/completions", bytes.NewReader(encoded))
	if err != nil {
		return actors.Permanent(err)
	}
	r.Header.Set("Content-Type", "application/json")
	if c.Key != "" {
		r.Header.Set("Authorization", "Bearer "+c.Key)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return statusError(response)
	}
	return readEvents(response.Body, emit)
}

// statusError is permanent if a retry cannot help, as with a wrong key.
func statusError(r *http.Response) error {
	detail, _ := io.ReadAll(io.LimitReader(r.Body, 300)) // the status is enough without it
	err := fmt.Errorf("the model answered %s: %s", r.Status, bytes.TrimSpace(detail))
	if r.StatusCode < http.StatusInternalServerError &&
		r.StatusCode != http.StatusRequestTimeout && r.StatusCode != http.StatusTooManyRequests {
		return actors.Permanent(err)
	}
	return err
}

// readEvents joins the events that arrive while emit waits for its commit, so a busy cluster gets
// fewer, larger reports. A stream without its end marker is an error, not a short answer.
func readEvents(body io.Reader, emit func(text string) error) error {
	batches := bufio.NewScanner(body)
	batches.Split(allLines)
	for batches.Scan() {
		text, done, err := parse(batches.Text())
		if err == nil && text != "" {
			err = emit(text)
		}
		if err != nil || done {
			return err
		}
	}
	return fmt.Errorf("the model's stream ended early: %w", cmp.Or(batches.Err(), io.ErrUnexpectedEOF))
}

// allLines is a [bufio.SplitFunc] that returns all complete lines at once.
func allLines(data []byte, _ bool) (advance int, token []byte, err error) {
	if end := bytes.LastIndexByte(data, '\n') + 1; end > 0 {
		return end, data[:end], nil
	}
	return 0, nil, nil
}

// parse returns the text of some lines of a stream, and whether they end it.
func parse(lines string) (text string, done bool, err error) {
	var all strings.Builder
	for line := range strings.Lines(lines) {
		data, isData := strings.CutPrefix(line, "data:")
		if !isData {
			continue
		}
		done = strings.TrimSpace(data) == "[DONE]"
		if done {
			break
		}
		var c chunk
		if err := json.Unmarshal([]byte(data), &c); err != nil || c.Error != nil {
			return "", false, fmt.Errorf("the model sent %.300s", strings.TrimSpace(data))
		}
		if len(c.Choices) > 0 {
			all.WriteString(c.Choices[0].Delta.Content)
		}
	}
	return all.String(), done, nil
}
