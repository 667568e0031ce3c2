package cmd_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
)

const deployDir = "../deploy"

// The files in deploy set flags by their environment variables; each must exist.
func TestDeployedSettingsExist(t *testing.T) {
	var help bytes.Buffer
	if code := cmd.Run(t.Context(), []string{"node", "--help"}, cmd.Streams{Out: &help, Err: &help}); code != cmd.ExitOK {
		t.Fatalf("exit code %d: %s", code, &help)
	}
	variable := regexp.MustCompile(`RINGMASTER_[A-Z_]+`)
	known := map[string]bool{}
	for _, name := range variable.FindAllString(help.String(), -1) {
		known[name] = true
	}
	found := 0
	err := filepath.WalkDir(deployDir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		for _, name := range variable.FindAllString(string(text), -1) {
			found++
			if !known[name] {
				t.Errorf("%s sets %s, but 'node' has no such flag", path, name)
			}
		}
		return err
	})
	if err != nil || found == 0 {
		t.Fatalf("%d variables, %v", found, err)
	}
	var out bytes.Buffer
	if code := cmd.Run(t.Context(), []string{"config", "check", deployDir + "/systemd/node.yaml"},
		cmd.Streams{Out: &out, Err: &out}); code != cmd.ExitOK {
		t.Errorf("the settings of the package are invalid: %s", &out)
	}
}

// A service manager must not kill a node that still transfers masterships or waits for tasks.
func TestStopTimeoutsCoverTheDrain(t *testing.T) {
	const pendingCalls = 15 * time.Second
	for file, setting := range map[string]string{
		"systemd/ringmaster.service":                 `TimeoutStopSec=(\d+)`,
		"../cmd/scaffold/template/compose.yaml.tmpl": `stop_grace_period: (\d+)s`,
		"compose/compose.yaml":                       `stop_grace_period: (\d+)s`,
		"kubernetes/ringmaster.yaml":                 `terminationGracePeriodSeconds: (\d+)`,
		"helm/ringmaster/templates/_env.tpl":         `add \$stopWait \(max \$handover \$drain\) (\d+)`,
	} {
		text, err := os.ReadFile(filepath.Join(deployDir, file))
		if err != nil {
			t.Fatal(err)
		}
		match := regexp.MustCompile(setting).FindSubmatch(text)
		if match == nil {
			t.Errorf("%s has no %s", file, setting)
			continue
		}
		seconds, err := strconv.Atoi(string(match[1]))
		least := cluster.DefaultDrainTimeout + pendingCalls
		if !strings.HasPrefix(file, "helm/") { // the chart adds its own setting
			least += cluster.DefaultTaskHandover
		}
		if strings.Contains(string(text), "preStop") || strings.HasPrefix(file, "helm/") {
			least += 5 * time.Second
		}
		if limit := time.Duration(seconds) * time.Second; err != nil || limit <= least {
			t.Errorf("%s stops a node after %v, want more than %v", file, limit, least)
		}
	}
}
