// Program runs the application of the life test.
package main

import (
	"encoding/json"
	"os"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
)

func main() {
	release := app.Release{Schema: 1}
	if text, found := os.LookupEnv(app.ReleaseVariable); found {
		if err := json.Unmarshal([]byte(text), &release); err != nil {
			panic(err)
		}
	}
	cmd.Main(release.Behaviors()...)
}
