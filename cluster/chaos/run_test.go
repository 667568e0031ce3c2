package chaos

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
)

// A node that refuses connections is news only if the run does not stop nodes itself.
func TestKilledNodesGetNoNote(t *testing.T) {
	p := &Processes{}
	defer p.Close()
	address, err := p.freePort(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for control, want := range map[Control]int{p: 0, nil: 1} {
		r := &run{
			cfg: Config{Report: func(Event) {}}, ctx: t.Context(), rec: &recorder{zero: time.Now()},
			target: &Remote{ports: map[string]string{"n1": address}}, control: control,
		}
		r.disturb(map[string]cluster.InjectedFaults{"n1": {}}, 0)
		if len(r.events) != want {
			t.Errorf("with the control %T: got %v, want %d notes", control, r.events, want)
		}
	}
}
