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

// knownPackages are keyed by import path.
var knownPackages = map[string]knownPackage{
	"time": {names: map[string]ruleName{
		"Now": clock, "Since": clock, "Until": clock, "Sleep": waiting,
		"After": timers, "AfterFunc": timers, "NewTimer": timers, "NewTicker": timers, "Tick": timers,
	}},

	timestampPath: {names: map[string]ruleName{"Now": clock}},
	clientPath:    {names: map[string]ruleName{"Client.Go": calls}},

	"math/rand": {rule: randomness, harmless: []string{"New", "NewSource", "NewZipf", "Rand", "Zipf", "Source", "Source64"}},
	"math/rand/v2": {
		rule: randomness, harmless: []string{"New", "NewPCG", "NewChaCha8", "NewZipf", "Rand", "PCG", "ChaCha8", "Zipf", "Source"},
	},
	"crypto/rand":  {rule: randomness},
	"hash/maphash": {names: map[string]ruleName{"MakeSeed": randomness}},
	"github.com/google/uuid": {names: map[string]ruleName{
		"New": randomness, "NewString": randomness, "NewRandom": randomness,
		"NewUUID": randomness, "NewV6": randomness, "NewV7": randomness,
	}},

	"net": {rule: networkAndFiles, harmless: []string{
		"IP", "IPMask", "IPNet", "HardwareAddr", "Flags", "ParseIP", "ParseCIDR", "ParseMAC", "IPv4", "IPv4Mask", "CIDRMask",
		"JoinHostPort", "SplitHostPort", "ErrClosed", "IPv4zero", "IPv6zero", "IPv6loopback",
	}},
	"net/http": {rule: networkAndFiles, harmless: []string{
		"Header", "Cookie", "ConnState", "SameSite", "StatusText", "CanonicalHeaderKey",
		"DetectContentType", "ParseTime", "ParseCookie", "ParseSetCookie",
	}},
	"net/rpc":  {rule: networkAndFiles},
	"net/smtp": {rule: networkAndFiles, harmless: []string{"PlainAuth", "CRAMMD5Auth"}},
	"os": {rule: networkAndFiles, names: map[string]ruleName{"Stdout": printing, "Stderr": printing}, harmless: []string{
		"IsExist", "IsNotExist", "IsPermission", "IsTimeout", "IsPathSeparator", "ErrNotExist", "ErrExist", "ErrPermission", "ErrInvalid",
		"ErrClosed", "ErrDeadlineExceeded", "FileMode", "PathError", "Expand",
	}},
	"os/exec":   {rule: networkAndFiles, harmless: []string{"Error", "ExitError", "ErrNotFound"}},
	"os/signal": {rule: networkAndFiles},
	"io/ioutil": {rule: networkAndFiles, harmless: []string{"ReadAll", "NopCloser", "Discard"}},
	"path/filepath": {names: map[string]ruleName{
		"Walk": networkAndFiles, "WalkDir": networkAndFiles, "Glob": networkAndFiles, "EvalSymlinks": networkAndFiles,
	}},
	"syscall": {rule: networkAndFiles, harmless: []string{"Errno", "Signal"}},
	"database/sql": {
		rule: networkAndFiles, harmless: []string{
			"Null", "NullString", "NullInt64", "NullInt32", "NullInt16", "NullByte", "NullBool",
			"NullFloat64", "NullTime", "Named", "ErrNoRows", "ErrTxDone", "ErrConnDone",
		},
	},

	"sync": {names: map[string]ruleName{
		"WaitGroup.Wait": waiting, "WaitGroup.Go": goroutines, "Cond.Wait": waiting,
		"Mutex.Lock": waiting, "RWMutex.Lock": waiting, "RWMutex.RLock": waiting, "Locker.Lock": waiting,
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
	"time.AfterFunc", "sync.WaitGroup.Go", "golang.org/x/sync/errgroup.Group.Go", "golang.org/x/sync/errgroup.Group.TryGo",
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
	"encoding/json.Unmarshal":                                 1,
	"sync.Map.Store":                                          -1,
	"sync.Map.LoadOrStore":                                    -1, "sync.Map.LoadAndDelete": -1, "sync.Map.Delete": -1,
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
	f, known := knownPackages[obj.Pkg().Path()]
	if !known {
		return "", false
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
