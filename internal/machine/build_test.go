package machine

import (
	"runtime/debug"
	"testing"
)

func TestSourceCommit(t *testing.T) {
	const own, other = "example.org/ring", "example.org/shop"
	vcs := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{
			{Key: "vcs", Value: "git"}, {Key: "vcs.revision", Value: "0123456789abcdef0123"}, {Key: "vcs.modified", Value: modified},
		}
	}
	for _, test := range []struct {
		name string
		info debug.BuildInfo
		want string
	}{
		{"go build in a clone", debug.BuildInfo{Main: debug.Module{Path: own, Version: "(devel)"}, Settings: vcs("false")}, "0123456789ab"},
		{"go build with changes", debug.BuildInfo{Main: debug.Module{Path: own}, Settings: vcs("true")}, "0123456789ab+changes"},
		{
			"go install of a commit",
			debug.BuildInfo{Main: debug.Module{Path: own, Version: "v0.2.1-0.20261220071250-ba9876543210"}},
			"ba9876543210",
		},
		{
			"go install of a commit before any tag",
			debug.BuildInfo{Main: debug.Module{Path: own, Version: "v0.0.0-20261220071250-ba9876543210+dirty"}},
			"ba9876543210+changes",
		},
		{"go install of a tag", debug.BuildInfo{Main: debug.Module{Path: own, Version: "v0.2.0"}}, "v0.2.0"},
		{"without version control", debug.BuildInfo{Main: debug.Module{Path: own, Version: "(devel)"}}, ""},
		{
			"a user's program", debug.BuildInfo{
				Main: debug.Module{Path: other}, Settings: vcs("false"),
				Deps: []*debug.Module{{Path: own, Version: "v0.0.0-20261220071250-ba9876543210"}},
			}, "ba9876543210",
		},
		{
			"a user's program with a local ringmaster", debug.BuildInfo{
				Main: debug.Module{Path: other}, Settings: vcs("false"),
				Deps: []*debug.Module{{Path: own, Version: "v0.2.0", Replace: &debug.Module{Path: "../ring"}}},
			}, "",
		},
	} {
		if got := SourceCommit(&test.info, own); got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestReleaseNames(t *testing.T) {
	for _, test := range []struct{ version, commit, modified, want string }{
		{"(devel)", "", "", "build-sum"},
		{"v1.4.0", "", "", "v1.4.0"},
		{"v1.4.0", "0123456789abcdef", "false", "v1.4.0"},
		{"v1.4.0+dirty", "0123456789abcdef", "true", "0123456789ab+sum"},
		{"v1.4.1-0.20300101000000-0123456789ab", "0123456789abcdef", "false", "0123456789ab"},
	} {
		info := &debug.BuildInfo{
			Main:     debug.Module{Path: "shop", Version: test.version},
			Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: test.commit}, {Key: "vcs.modified", Value: test.modified}},
		}
		if got := releaseOf(info, func() string { return "sum" }); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestBuildsWithLocalModulesHaveTheirChecksum(t *testing.T) {
	for _, test := range []struct {
		info debug.BuildInfo
		want string
	}{
		{debug.BuildInfo{Settings: []debug.BuildSetting{{Key: "-ldflags", Value: "-s -w"}}}, "v1.4.0"},
		{debug.BuildInfo{Deps: []*debug.Module{{Version: "v1.0.0", Replace: &debug.Module{Path: "../fees"}}}}, "v1.4.0+sum"},
		{debug.BuildInfo{Deps: []*debug.Module{{Version: "(devel)"}}}, "v1.4.0+sum"},
		{debug.BuildInfo{Deps: []*debug.Module{{Version: "v1.0.0"}}}, "v1.4.0"},
	} {
		test.info.Main = debug.Module{Path: "shop", Version: "v1.4.0"}
		if got := releaseOf(&test.info, func() string { return "sum" }); got != test.want {
			t.Errorf("%v: got %q, want %q", &test.info, got, test.want)
		}
	}
}

func TestSettingsOfABuildNameItOnAllPlatforms(t *testing.T) {
	names := map[string]bool{}
	for _, test := range []struct{ program, tags, ldflags string }{
		{"shop", "", ""},
		{"shop", "pebblegozstd", ""},
		{"shop/worker", "pebblegozstd", ""},
		{"shop", "beta", ""},
		{"shop", "beta", "-X main.fee=2"},
		{"shop", "", "-X main.fee=2"},
		{"shop", "", "-X main.fee=3"},
	} {
		nameOn := func(arch string) string {
			info := &debug.BuildInfo{Path: test.program, Main: debug.Module{Path: "shop", Version: "v1.4.0"}}
			info.Settings = []debug.BuildSetting{{Key: "GOARCH", Value: arch}, {Key: "-ldflags", Value: test.ldflags}}
			if test.tags != "" {
				info.Settings = append(info.Settings, debug.BuildSetting{Key: "-tags", Value: test.tags})
			}
			return releaseOf(info, func() string { return "sum-" + arch })
		}
		name := nameOn("amd64")
		if other := nameOn("arm64"); other != name || names[name] {
			t.Errorf("%+v is %s on amd64, and %s on arm64; the other builds are %v", test, name, other, names)
		}
		names[name] = true
	}
}
