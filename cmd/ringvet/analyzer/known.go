package analyzer

import (
	"go/types"
	"slices"
	"strings"
)

// A knownPackage has the rules for a package whose code is not analyzed.
type knownPackage struct {
	// rule applies to every function and variable that is not harmless. If it is empty, only names
	// apply.
	rule ruleName
	// harmless lists allowed functions and variables, and types whose methods are all allowed.
	harmless []string
	// names have rules of their own: functions by name, methods by Type.Name.
	names map[string]ruleName
}

// timestampPath is the package of protobuf's timestamps.
const timestampPath = "google.golang.org/protobuf/types/known/timestamppb"

// knownPackages are those of other modules, by import path.
var knownPackages = map[string]knownPackage{
	timestampPath: {names: map[string]ruleName{"Now": clock}},
	clientPath:    {names: map[string]ruleName{"Client.Go": calls}},

	"github.com/google/uuid": {names: map[string]ruleName{
		"New": randomness, "NewString": randomness, "NewRandom": randomness,
		"NewUUID": randomness, "NewV6": randomness, "NewV7": randomness,
	}},

	"golang.org/x/sync/errgroup": {
		names: map[string]ruleName{"Group.Go": goroutines, "Group.TryGo": goroutines, "Group.Wait": waiting},
	},
	"golang.org/x/sync/semaphore":    {names: map[string]ruleName{"Weighted.Acquire": waiting}},
	"golang.org/x/sync/singleflight": {names: map[string]ruleName{"Group.Do": waiting, "Group.DoChan": goroutines}},

	actorsPath: {names: map[string]ruleName{
		"Command.Call": calls, "Query.Call": calls, "Command.Outcome": calls, "Client.Invoke": calls,
		"List": calls, "Count": calls, "Inspect": calls, "Watch": calls, "Delete": calls,
		"Find": calls, "ListStates": calls, "CountWhere": calls, "ReadTogether": calls, "Query.CallTogether": calls,
		"Directory.ListActors": calls, "Directory.CountActors": calls, "Directory.ReadActor": calls,
		"Directory.DeleteActor": calls, "Directory.Outcome": calls, "Directory.WatchEvents": calls,
		"RunningTask": taskContext, "Report": taskContext, "LastReport": taskContext,
	}},
}

// starters run their argument on another goroutine.
var starters = []string{
	"time.AfterFunc", "context.AfterFunc", "sync.WaitGroup.Go",
	"golang.org/x/sync/errgroup.Group.Go", "golang.org/x/sync/errgroup.Group.TryGo",
}

// ordered lists the methods in package actors whose effects depend on the order of the calls. Tx
// embeds turn, and Work is the former name of Task.
var ordered = []string{
	"Command.Send", "Command.Forward", "Query.Send", "Command.Schedule", "Task.Go", "Task.Cancel", "Work.Go",
	"turn.Emit", "Tx.Emit", "turn.Rand", "Tx.Rand",
}

// isOrdered reports whether the effects of a function depend on the order of its calls.
func isOrdered(fn *types.Func) bool {
	return isActors(fn, ordered...) || isWorkflow(fn, "Workflow.Send", "Workflow.SendAndNotify", "Workflow.SendCancel")
}

// mutators maps functions to the index of the argument through which they change data; -1 is the
// receiver.
var mutators = map[string]int{
	"slices.Sort": 0, "slices.SortFunc": 0, "slices.SortStableFunc": 0, "slices.Reverse": 0,
	"slices.Delete": 0, "slices.DeleteFunc": 0, "slices.Insert": 0, "slices.Replace": 0, "slices.Compact": 0, "slices.CompactFunc": 0,
	"sort.Slice": 0, "sort.SliceStable": 0, "sort.Sort": 0, "sort.Stable": 0, "sort.Strings": 0, "sort.Ints": 0, "sort.Float64s": 0,
	"maps.Copy": 0, "maps.DeleteFunc": 0, "maps.Insert": 0,
	"google.golang.org/protobuf/proto.Merge":                  0,
	"google.golang.org/protobuf/proto.Reset":                  0,
	"google.golang.org/protobuf/proto.Unmarshal":              1,
	"google.golang.org/protobuf/encoding/protojson.Unmarshal": 1,

	"encoding/json.Unmarshal": 1, "encoding/json.Decoder.Decode": 0, "encoding/xml.Unmarshal": 1, "encoding/xml.Decoder.Decode": 0,
	"encoding/json/v2.Unmarshal": 1, "encoding/json/v2.UnmarshalRead": 1, "encoding/json/v2.UnmarshalDecode": 1,
	"encoding/gob.Decoder.Decode": 0, "encoding/asn1.Unmarshal": 1, "encoding/binary.Read": 2, "encoding/binary.Decode": 2,
	"container/heap.Init": 0, "container/heap.Push": 0, "container/heap.Pop": 0, "container/heap.Remove": 0, "container/heap.Fix": 0,
	"container/list.List.PushBack": -1, "container/list.List.PushFront": -1, "container/list.List.Remove": -1,
	"container/list.List.MoveToBack": -1, "container/list.List.MoveToFront": -1,
	"bytes.Buffer.Write": -1, "bytes.Buffer.WriteString": -1, "bytes.Buffer.WriteByte": -1, "bytes.Buffer.Reset": -1,
	"strings.Builder.Write": -1, "strings.Builder.WriteString": -1, "strings.Builder.WriteByte": -1, "strings.Builder.Reset": -1,
	"sync.Map.Store": -1, "sync.Map.LoadOrStore": -1, "sync.Map.LoadAndDelete": -1, "sync.Map.Delete": -1,
	"sync.Map.Swap": -1, "sync.Map.CompareAndSwap": -1, "sync.Map.CompareAndDelete": -1, "sync.Map.Clear": -1,
}

// mutated returns the index of the argument that a function changes.
func mutated(fn *types.Func) (index int, ok bool) {
	if fn.Pkg() == nil {
		return 0, false
	}
	if fn.Pkg().Path() != "sync/atomic" {
		index, ok = mutators[fullName(fn)]
		return index, ok
	}
	_, method, isMethod := strings.Cut(localName(fn), ".")
	if !isMethod {
		return 0, !strings.HasPrefix(fn.Name(), "Load")
	}
	return -1, method != "Load"
}

// forbidden returns the rule that a use of an object from a known package breaks.
func forbidden(obj types.Object) (ruleName, bool) {
	if obj.Pkg() == nil {
		return "", false
	}
	if callsCluster(obj) {
		return calls, true
	}
	f, standard := standardPackages[obj.Pkg().Path()]
	if !standard {
		f = knownPackages[obj.Pkg().Path()]
	}
	name := localName(obj)
	if r, ok := f.names[name]; ok {
		return r, true
	}
	owner, _, _ := strings.Cut(name, ".")
	if f.rule == "" || slices.Contains(f.harmless, owner) {
		return "", false
	}
	return f.rule, true
}

// clientPath is the package of the Go client.
const clientPath = "github.com/ringmaster/ringmaster/cluster/client"

// callsCluster reports whether an object is a function of package workflow or of the Go client that
// waits for the cluster. Such functions take a context.
func callsCluster(obj types.Object) bool {
	fn, ok := obj.(*types.Func)
	if !ok || (fn.Pkg().Path() != workflowPath && fn.Pkg().Path() != clientPath) || fn.Signature().Params().Len() == 0 {
		return false
	}
	return types.TypeString(fn.Signature().Params().At(0).Type(), nil) == "context.Context"
}

// localName names a function or variable within its package; a method as Type.Name.
func localName(obj types.Object) string {
	fn, ok := obj.(*types.Func)
	if !ok {
		return obj.Name()
	}
	recv := fn.Signature().Recv()
	if recv == nil {
		return fn.Name()
	}
	if named := namedOf(recv.Type()); named != nil {
		return named.Obj().Name() + "." + fn.Name()
	}
	return fn.Name()
}

// shownName names a function or variable for messages, such as time.Now or net.Conn.Read.
func shownName(obj types.Object) string {
	if obj.Pkg() == nil {
		return localName(obj)
	}
	return obj.Pkg().Name() + "." + localName(obj)
}

// namedOf returns the named type of a value or pointer, or nil.
func namedOf(t types.Type) *types.Named {
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		t = p.Elem()
	}
	named, _ := types.Unalias(t).(*types.Named)
	return named
}

// isActors reports whether an object belongs to package actors and has one of the names.
func isActors(obj types.Object, names ...string) bool {
	return obj != nil && obj.Pkg() != nil && obj.Pkg().Path() == actorsPath && slices.Contains(names, localName(obj))
}
