// Package webhook is the format in which subscriptions deliver events: CloudEvents 1.0 in
// structured JSON mode, signed according to Standard Webhooks. Receivers in Go can use [Receive], and
// [ReceiveBatch] for a change feed.
//
// With [Do], a behavior runs a task in another process, by requests with the same signatures.
package webhook

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The media types of deliveries: one event, and the batch of a change feed.
const (
	ContentType      = "application/cloudevents+json; charset=utf-8"
	BatchContentType = "application/cloudevents-batch+json; charset=utf-8"
)

// Event is the body of a delivery.
type Event struct {
	SpecVersion string `json:"specversion"`
	// ID is the same in every attempt.
	ID string `json:"id"`
	// Source is "/actors/KIND", Subject the actor's key, and Type the name of the protobuf message.
	Source  string    `json:"source"`
	Subject string    `json:"subject,omitempty"`
	Type    string    `json:"type"`
	Time    time.Time `json:"time"`
	// Data is the message as JSON, with the fields that the posting node's program has.
	// If the node cannot convert it, Binary has its protobuf encoding.
	DataContentType string          `json:"datacontenttype"`
	Data            json.RawMessage `json:"data,omitempty"`
	Binary          []byte          `json:"data_base64,omitempty"`
}

const (
	headerID        = "Webhook-Id"
	headerTimestamp = "Webhook-Timestamp"
	headerSignature = "Webhook-Signature"

	secretPrefix                   = "whsec_"
	secretBytesMin, secretBytesMax = 24, 64
	// tolerance limits the age of a signature, so that a recorded request cannot be replayed later.
	tolerance = 5 * time.Minute
	// bodyBytesMax leaves room for the JSON form of the largest event.
	bodyBytesMax = 64 << 20
)

// Secret is the key of a subscription's or a worker's signatures.
type Secret []byte

// NewSecret returns a random secret.
func NewSecret() Secret {
	s := make(Secret, 32)
	rand.Read(s) // never fails
	return s
}

// ParseSecret reads the result of [Secret.Text]. Its error does not quote the text.
func ParseSecret(text string) (Secret, error) {
	s, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(strings.TrimSpace(text), secretPrefix))
	if err != nil || len(s) < secretBytesMin || len(s) > secretBytesMax {
		return nil, fmt.Errorf("a secret is %d to %d random bytes in base64, optionally after %s; 'openssl rand -base64 32' creates one",
			secretBytesMin, secretBytesMax, secretPrefix)
	}
	return s, nil
}

// Text returns the secret in the form that Standard Webhooks libraries accept.
func (s Secret) Text() string { return secretPrefix + base64.StdEncoding.EncodeToString(s) }

// Sign sets the headers of one attempt.
func (s Secret) Sign(h http.Header, id string, now time.Time, body []byte) {
	h.Set(headerID, id)
	h.Set(headerTimestamp, strconv.FormatInt(now.Unix(), 10))
	h.Set(headerSignature, s.signature(h, body))
}

func (s Secret) signature(h http.Header, body []byte) string {
	mac := hmac.New(sha256.New, s)
	mac.Write([]byte(h.Get(headerID) + "." + h.Get(headerTimestamp) + "."))
	mac.Write(body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// Receive verifies a delivery and returns its event.
func Receive(r *http.Request, s Secret) (*Event, error) {
	events, err := ReceiveBatch(r, s)
	switch {
	case err != nil:
		return nil, err
	case isBatch(r):
		return nil, errors.New("the delivery is the batch of a change feed; use ReceiveBatch")
	}
	return events[0], nil
}

// ReceiveBatch verifies a delivery and returns its events in order. The data of a change feed's events is a [Change].
func ReceiveBatch(r *http.Request, s Secret) ([]*Event, error) {
	seconds, err := strconv.ParseInt(r.Header.Get(headerTimestamp), 10, 64)
	if err != nil || time.Since(time.Unix(seconds, 0)).Abs() > tolerance {
		return nil, fmt.Errorf("the timestamp is missing or differs from this clock by more than %v", tolerance)
	}
	body, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, bodyBytesMax))
	if err != nil {
		return nil, fmt.Errorf("read the event: %w", err)
	}
	want := []byte(s.signature(r.Header, body))
	if !slices.ContainsFunc(strings.Fields(r.Header.Get(headerSignature)), func(got string) bool { return hmac.Equal([]byte(got), want) }) {
		return nil, errors.New("the signature does not match the secret")
	}
	events := []*Event{{}}
	var into any = events[0]
	if isBatch(r) {
		into = &events
	}
	if err := json.Unmarshal(body, into); err != nil {
		return nil, fmt.Errorf("decode the event: %w", err)
	}
	return events, nil
}

func isBatch(r *http.Request) bool {
	mediaType, _, _ := strings.Cut(BatchContentType, ";")
	return strings.HasPrefix(r.Header.Get("Content-Type"), mediaType)
}
