package model_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/chat/chatpb"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
	"github.com/ringmaster/ringmaster/examples/chat/model"
)

// answer asks a question in a conversation whose model is a server. It returns the exchange and
// the number of attempts.
func answer(t *testing.T, server http.Handler, question string) (*pb.Exchange, int) {
	t.Helper()
	s := httptest.NewServer(server)
	defer s.Close()
	w := actorstest.New(t, conversation.Behaviors(model.Client{URL: s.URL + "/v1/", Name: "small", Key: "secret"}.Stream)...)
	if _, err := conversation.Ask.Call(t.Context(), w, "ann/1", &pb.AskRequest{Question: question}); err != nil {
		t.Fatal(err)
	}
	task := w.Tasks()[0]
	w.RunTasks()
	reply, err := conversation.Read.Call(t.Context(), w, "ann/1", &pb.ReadRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return reply.Exchanges[0], task.Attempts
}

func TestMock(t *testing.T) {
	for question, want := range map[string]int{"Hello?": 1, "Are you flaky?": 2} {
		x, attempts := answer(t, &model.Mock{Pace: func(context.Context, int) {}}, question)
		if x.Status != pb.Status_STATUS_COMPLETE || x.Answer != model.MockAnswer(question) || attempts != want {
			t.Errorf("after %d attempts: %v", attempts, x)
		}
	}
}

func TestResponses(t *testing.T) {
	const hi, done = `data: {"choices":[{"index":0,"delta":{"content":"hi"},"finish_reason":null}]}` + "\n\n", "data: [DONE]\n\n"
	for name, test := range map[string]struct {
		status       int
		body, answer string
		attempts     int
		complete     bool
	}{
		"events without text": {200, ": ping\r\n\r\n" + `data:{"choices":[{"delta":{"role":"assistant","content":null}}]}` + "\r\n\r\n" +
			hi + `data: {"choices":[],"usage":{"total_tokens":3}}` + "\n\n" + done, "hi", 1, true},
		"no end marker": {200, hi + `data: {"choi`, "hihihi", 3, false},
		"error event":   {200, `data: {"error":{"message":"overloaded"}}` + "\n\n" + done, "", 3, false},
		"no stream":     {200, "<html>\n", "", 3, false},
		"rate limit":    {429, "", "", 3, false},
		"wrong key":     {401, "", "", 1, false},
	} {
		x, attempts := answer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(test.status)
			fmt.Fprint(w, test.body)
		}), "Hello?")
		if x.Answer != test.answer || attempts != test.attempts || (x.Status == pb.Status_STATUS_COMPLETE) != test.complete {
			t.Errorf("%s: after %d attempts: %v", name, attempts, x)
		}
	}
}

func TestRequest(t *testing.T) {
	var got string
	answer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got = strings.Join([]string{r.Method, r.URL.Path, r.Header.Get("Authorization"), string(body)}, " ")
		fmt.Fprint(w, "data: [DONE]\n\n")
	}), "Hello?")
	want := `POST /v1/chat/completions Bearer secret {"model":"small","messages":[{"role":"user","content":"Hello?"}],"stream":true}`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
