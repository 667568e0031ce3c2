package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Without a command, the program starts everything: a user signs in, asks, and gets the mock's words.
func TestDemo(t *testing.T) {
	testkit.Slow(t)
	demo := program(t.Context(), "--listen", "127.0.0.1:0")
	demo.Stderr = t.Output()
	out, _ := demo.StdoutPipe()
	if err := demo.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		demo.Process.Signal(os.Interrupt)
		if err := demo.Wait(); err != nil {
			t.Errorf("after Ctrl-C: %v", err)
		}
	}()
	var page string
	if _, err := fmt.Fscanf(out, "Open %s", &page); err != nil {
		t.Fatal(err)
	}

	jar, _ := cookiejar.New(nil)
	var got struct {
		Nodes  []string
		Ticket string
	}
	request := func(method, url, body string) io.Reader {
		t.Helper()
		r, _ := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
		r.Header.Set("Origin", page)
		if got.Ticket != "" {
			r.Header.Set("Authorization", "Bearer "+got.Ticket)
		}
		response, err := (&http.Client{Jar: jar}).Do(r)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { response.Body.Close() })
		if response.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s", url, response.Status)
		}
		return response.Body
	}
	request(http.MethodPost, page+"/login?user=ann", "")
	json.NewDecoder(request(http.MethodGet, page+"/session", "")).Decode(&got)
	json.NewDecoder(request(http.MethodPost, page+"/ticket", "")).Decode(&got)
	if len(got.Nodes) != 3 {
		t.Fatalf("nodes: %q", got.Nodes)
	}
	actor := got.Nodes[0] + "/v1/actors/conversation/ann%2F1/"
	request(http.MethodPost, actor+"Ask", `{"question":"Hello?"}`)
	events := bufio.NewScanner(request(http.MethodGet, actor+"Read/live", ""))
	for events.Scan() && !strings.Contains(events.Text(), "STATUS_FAILED") {
		if strings.Contains(events.Text(), `"answer":"You `) {
			return
		}
	}
	t.Errorf("no words have arrived: %s", events.Text())
}
