package bad

import (
	"encoding/json/v2"
	"reflect"
	"runtime"
	"uuid"

	"github.com/ringmaster/ringmaster/actors/workflow"
)

func standard(r *workflow.Run, items map[string]int) {
	_ = uuid.New()                       // want `uuid.New in a workflow: .*derive IDs from r.ID\(\)`
	_, _ = json.Marshal(items)           // want `json.Marshal of a value that may contain a map in a workflow`
	_ = reflect.ValueOf(items).MapKeys() // want `MapKeys without sorting in a workflow`
	_ = runtime.GOMAXPROCS(0)            // want `runtime.GOMAXPROCS in a workflow`
}
