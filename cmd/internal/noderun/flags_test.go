package noderun

import (
	"reflect"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
)

// A node that the command starts must not differ from one that a program starts with cluster.Start.
func TestFlagsHaveTheDefaultsOfConfig(t *testing.T) {
	var s Settings
	s.AddNodeFlags(&cobra.Command{})
	defaults, err := cluster.Config{}.WithDefaults()
	if err != nil {
		t.Fatal(err)
	}
	flags := reflect.ValueOf(s.Config)
	config := reflect.ValueOf(defaults)
	for i := range flags.NumField() {
		got := flags.Field(i)
		want := config.Field(i)
		// The parts of a node apply the defaults of their limits themselves.
		if !got.IsZero() && got.Kind() != reflect.Struct && !got.Equal(want) {
			t.Errorf("%s: the flag's default is %v, but that of Config is %v", flags.Type().Field(i).Name, got, want)
		}
	}
}

func TestCommandsCallTheDefaultAddressOfANode(t *testing.T) {
	if cli.DefaultAddr != cluster.DefaultListen {
		t.Errorf("commands call %s, but a node listens at %s", cli.DefaultAddr, cluster.DefaultListen)
	}
}
