package ticket_test

import (
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/ticket"
)

func ExampleIssue() {
	const token = "rm_example" // from 'ringmaster access token backend --role caller --tickets'
	text, err := ticket.Issue(token, ticket.Ticket{
		Actor:    actors.ActorID{Kind: "cart", Key: "alice"},
		Methods:  []string{"AddItem", "GetCart"},
		Subject:  "alice",
		Claims:   map[string][]string{"plan": {"pro"}},
		Lifetime: 10 * time.Minute,
	})
	fmt.Println(strings.Count(text, ".")+1, "parts", err)
	// Output: 3 parts <nil>
}
