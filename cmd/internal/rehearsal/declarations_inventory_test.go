package rehearsal

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/schema"
)

// comparedAs maps each sort of declaration to the functions and fields that declare one.
var comparedAs = map[string]string{
	kindSort:            "actors.Define workflow.Define workflow.New cmd.Program.Behaviors actors.Service.Kind",
	versionSort:         "actors.Version",
	expirySort:          "actors.ExpireAfter",
	workflowVersionSort: "workflow.Version workflow.KeepVersion",
	publicSort:          "actors.Internal actors.NewInternalCommand actors.ServiceMethod.Internal",
	taskSort:            "actors.NewTask actors.NewWork actors.Do",
	methodSort: `actors.NewCommand actors.NewQuery actors.On actors.Read workflow.NewSignal workflow.Accept workflow.AcceptAndStart
		actors.Service.Methods actors.ServiceMethod.Name actors.ServiceMethod.Query workflow.Progress`,
	schema.PublicEvent: "actors.PublicEvent",
	schema.Broadcast:   "actors.NewBroadcast",
	schema.Join:        "actors.Presence",
	schema.Topic:       "actors.NewTopic",
	schema.Service:     "actors.Serve actors.Service.Name actors.Service.KeyHeader actors.ServiceMethod.Path",
	schema.KeyField:    "actors.ServiceMethod.KeyField",
	schema.Stream:      "actors.Service.Live",
	schema.Index:       "actors.Index",
	schema.Schedule:    "actors.Schedule workflow.Schedule workflow.ScheduleWithoutOverlap",
	schema.Option:      "actors.KeepInputs",
	schema.TaskReport:  "actors.Reports",
	schema.TaskLimit:   "actors.Limit actors.LimitBy actors.TaskLimit.Rate actors.TaskLimit.Per actors.TaskLimit.Concurrency",
	schema.TaskPolicy: `actors.DoWith actors.TaskPolicy.MaxAttempts actors.TaskPolicy.Backoff actors.TaskPolicy.MaxBackoff
		actors.TaskPolicy.Timeout actors.TaskPolicy.Concurrency`,
	schema.Limit: `actors.MaxState actors.MaxReply actors.MaxValue actors.MaxEffects actors.MaxTimers actors.TurnLimit
		workflow.Deadline workflow.Retention`,
}

// notCompared says why a declaration needs no rule. Watches, and the options of sends, timers and steps, are effects of turns.
var notCompared = map[string]string{
	"actors.NewBucket":      "handlers may create the token, so stored entries and sampled turns show a change",
	"actors.NewDerived":     "nothing is stored, and sampled turns show another result",
	"actors.Upgrade":        "it is code, which both rehearsals run",
	"actors.Around":         "it is code, which sampled turns run like their handlers",
	"actors.OnActivate":     "it can change nothing, and the rehearsal on a backup runs it",
	"actors.OnPassivate":    "it can change nothing",
	"actors.IdleAfter":      "a passivated actor loses nothing",
	"cmd.Program.Scenarios": "they are tests, which the rehearsal on a backup runs",
}

func TestEveryDeclarationIsCompared(t *testing.T) {
	decided := sortedKeys(notCompared)
	for _, names := range comparedAs {
		decided = append(decided, strings.Fields(names)...)
	}
	offered := slices.Concat(waysToDeclare(t, "actors"), waysToDeclare(t, "actors/workflow"), waysToDeclare(t, "cmd"))
	for _, name := range offered {
		if !slices.Contains(decided, name) {
			t.Errorf("describe %s in package schema, and add it to rules and comparedAs; or give a reason in notCompared", name)
		}
	}
	for _, name := range decided {
		if !slices.Contains(offered, name) {
			t.Errorf("%s no longer exists", name)
		}
	}
	// The test programs must have each sort, so none can lack its description or its rule.
	p, err := loadPrograms(declaringAll(), nil)
	if err != nil {
		t.Fatal(err)
	}
	described := map[string]bool{}
	for _, d := range declarationsOf(p.now) {
		described[d.GetSort()] = true
	}
	for _, d := range p.now.GetDeclarations() {
		if !slices.Contains(p.now.GetSorts(), d.GetSort()) {
			t.Errorf("the description does not list the sort of %v", d)
		}
	}
	if want := sortedKeys(comparedAs); !slices.Equal(sortedKeys(rules), want) || !slices.Equal(sortedKeys(described), want) {
		t.Errorf("the sorts differ:\ndeclared  %q\ndescribed %q\nrules     %q", want, sortedKeys(described), sortedKeys(rules))
	}
}

// waysToDeclare returns a package's options, constructors of tokens, and fields of settings.
func waysToDeclare(t *testing.T, dir string) (names []string) {
	paths, _ := filepath.Glob(filepath.Join("../../..", dir, "*.go")) // the pattern is valid
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			for _, name := range declaringNames(node) {
				names = append(names, file.Name.Name+"."+name)
			}
		}
	}
	return names
}

func declaringNames(node ast.Node) (names []string) {
	switch n := node.(type) {
	case *ast.FuncDecl:
		if !n.Name.IsExported() || n.Type.Results == nil {
			return nil
		}
		result := strings.TrimPrefix(types.ExprString(n.Type.Results.List[0].Type), "actors.")
		constructs := strings.HasPrefix(n.Name.Name, "New") || strings.HasPrefix(n.Name.Name, "Define")
		if result == "Option" || (n.Recv == nil && constructs) {
			return []string{n.Name.Name}
		}
	case *ast.TypeSpec:
		if slices.Contains([]string{"Program", "Service", "ServiceMethod", "TaskPolicy", "TaskLimit"}, n.Name.Name) {
			for _, field := range n.Type.(*ast.StructType).Fields.List {
				for _, name := range field.Names {
					names = append(names, n.Name.Name+"."+name.Name)
				}
			}
		}
	}
	return names
}
