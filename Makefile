# Requires Go, a C compiler for the race detector, and npm for buf. Other tools run at
# pinned versions, from the user's cache.
.DEFAULT_GOAL := all
.PHONY: all dev check nightly help build builds release publish image deploy checkdeploy package profile test newestgo modules typescript checktypescript clients pages web chat nats postgres nginx s3 protoactor upgrade life soak race quickrace slow stress mutants long lint lintmodules ringvet vulnerabilities checkworkflows checkpython fix generate reference checkgenerate breaking released cover bench scalebench writebench effectbench savinabench fuzz sim seeds plants mistakes reach model docs dashboard checkdashboard dashboardtest screenshots clean

GO            ?= go
GO_TEST       := bash .ci/explain $(GO) test
# .ci/golangci-lint has the version.
GOLANGCI_LINT := GO=$(GO) .ci/golangci-lint
BUF           := npx --yes @bufbuild/buf@1.75.0
# The generator must be of the version that go.mod links.
PROTOBUF      := $(shell $(GO) list -m -f '{{.Version}}' google.golang.org/protobuf 2>/dev/null)
TMP           := $(CURDIR)/bin
MODULE        := github.com/ringmaster/ringmaster
COMMIT         = $(shell git describe --always --abbrev=12 --exclude='*' --dirty=+changes 2>/dev/null)
GORELEASER    := $(GO) run github.com/goreleaser/goreleaser/v2@v2.17.0
GOVULNCHECK   := $(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0
# nfpm runs on this machine, but gets the package's GOARCH. Later versions need a newer Go than go.mod.
NFPM           = GOOS= GOARCH= $(GO) run -exec 'env GOARCH=$(PACKAGE_ARCH)' github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.46.3
# check: the branch that the change started from.
BASE          ?= $(shell git rev-parse -q --verify --abbrev-ref origin/main 2>/dev/null || echo main)
# image: the main package, such as that of your own program, and the tool.
PROGRAM       ?= ./cmd/ringmaster
CONTAINERS    ?= $(shell command -v podman || command -v docker)
# package: the version.
VERSION       ?= 0.0.0
# sim: the number of seeds, the first one, or a single seed to repeat, and the tests to run. life: SEED, or a random one.
SEEDS         ?= 200
FIRST         ?= 1
SEED          ?=
SIM           ?= ^(TestSwarm|TestTrials|TestTransactions|TestBacklogOnStarvedNodes|TestLargeBacklogs|TestCrashingWorkIsHeld|TestHiddenDamageAndALostDisk|TestChangeFeeds|TestDisasters)$$
# life, soak: the duration.
LIFE          ?= 5m
SOAK          ?= 130m
# race: the packages to test. Simulations run on one goroutine and have no races.
RACE          ?= $$($(GO) list ./actors/... ./cluster/... ./cmd/... ./internal/... | grep -v -e /cluster/sim$$ -e /cmd$$ -e /internal/dev/)
# race, slow: a pattern of tests to leave out.
SKIP          ?=
# slow: the packages to test and to leave out, such as ./cluster or ./actors/%.
SLOW_ONLY     ?= %
SLOW_EXCEPT   ?=
# newestgo: the toolchain, which the go command downloads.
NEWEST_GO     ?= go1.27.3
# test, lint, newestgo, stress: the packages.
PACKAGES      ?= ./...
# lintmodules: their directories.
MODULES       ?= $(patsubst %/go.mod,%,$(shell git ls-files '*/go.mod' 2>/dev/null || find deploy examples internal -name go.mod))
# clients: the commands that each package sends while nodes are killed.
COMMANDS      ?= 10000
# plants: the defects to plant. reach: the time limit.
PLANTS        ?= all
REACH         ?= 2h
# The releases. Their API must keep compiling and their data must stay readable.
RELEASES      := f3d49df d8fed1c b8f22ad1 c212614d 909014db 186cb999
# upgrade, breaking: the releases to check.
RELEASE       ?= $(RELEASES)
# fuzz, sim: the time in minutes. nightly: that of each open-ended step.
BUDGET        ?=
# scalebench, stress: how often to run each benchmark or test.
RUNS          ?=
# stress: the number of busy processes.
BUSY          ?= 2
# The seed of property tests. With 0, each run draws a new one.
export RAPID_SEED ?= 1

# The long targets record the tests that pass, and skip them after an interruption or a failure. A
# change of the source or a complete run discards the record.
SOURCE   = $(shell { git rev-parse 'HEAD^{tree}' || find . -name '*.go' -exec cat {} +; git diff HEAD; git ls-files -zo --exclude-standard | xargs -0 cat; } 2>/dev/null | cksum | cut -d ' ' -f 1)
PROGRESS = $(TMP)/progress/$@
# $(call resumable,tests or subtests,arguments of go test)
resumable = $(GO) test -exec "'$(CURDIR)/.ci/resume' '$(PROGRESS)/$(SOURCE)' $(1)" -count=1 -timeout 6h $(2) && rm -rf '$(PROGRESS)'

# These flags make a first build much cheaper. All targets use them, so that they share the build cache, except those that build
# for users or measure. The store never uses Pebble's C zstd, stack traces need no debug information, and 'make lint' runs vet.
# On linux/amd64, Go's linker handles our little C code by itself, which saves a quarter of each link.
QUICK_LINK  := -s$(if $(filter linux/amd64,$(shell $(GO) env GOOS)/$(shell $(GO) env GOARCH)), -linkmode=internal)
# GOFLAGS can't escape an apostrophe in the path.
QUICK_TOOL  := $(if $(findstring ',$(CURDIR)),,'-toolexec=/bin/sh "$(CURDIR)/.ci/tool"')
QUICK_FLAGS ?= -tags=pebblegozstd -gcflags=all=-dwarf=false '-ldflags=$(QUICK_LINK)' -vet=off $(QUICK_TOOL)
# An outer make may have added them already.
USER_FLAGS  := $(strip $(subst $(QUICK_FLAGS),,$(shell $(GO) env GOFLAGS)))
export GOFLAGS := $(QUICK_FLAGS) $(USER_FLAGS)
bench scalebench writebench effectbench savinabench build builds image profile release publish: export GOFLAGS := $(USER_FLAGS)

# The linker of Go 1.26 panics if the profile inlines the Init of a swiss.Map into Pebble's cache.
# .goreleaser.yaml has the same flags.
PGO = -pgo=cmd/ringmaster/work.pgo -gcflags=github.com/cockroachdb/pebble/v2/internal/cache=-d=pgoinline=0

all: checkgenerate lint test slow ## check the generated code, lint, and run all tests that need only Go

dev: ## build the program, and start three nodes with the flags ARGS
	$(GO) build -o bin/dev/ringmaster ./cmd/ringmaster
	@exec bin/dev/ringmaster dev $(ARGS)

check: ## run the checks that the changes since BASE=main affect
	@.ci/check $(BASE)

nightly: ## run all checks that CI leaves out, with BUDGET=30 minutes for each open-ended one; it resumes after an interruption or a failure
	.ci/run -r '$(PROGRESS)/$(SOURCE)' nightly && rm -rf '$(PROGRESS)'

help: ## list the targets
	@awk 'BEGIN {FS = ":.*## "} /^[a-z0-9]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build bin/ringmaster with profile-guided optimization
	$(GO) build -trimpath -tags pebblegozstd $(PGO) -ldflags '-X $(MODULE)/cmd.commit=$(COMMIT)' -o '$(TMP)/ringmaster' ./cmd/ringmaster

release: ## build archives, checksums and SBOMs for all platforms in dist/, without publishing them
	$(GORELEASER) release --snapshot --clean

publish: ## build the same files for the current tag, and upload them as a draft release; needs GITHUB_TOKEN
	$(GORELEASER) release --clean

image: ## build the image ringmaster:latest with podman or docker
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && mkdir -m 755 "$$dir/data" "$$dir/root" && mkdir -m 1777 "$$dir/root/tmp" && \
	  CGO_ENABLED=0 GOOS=linux $(GO) build -trimpath $(PGO) -ldflags '-s -w -X $(MODULE)/cmd.commit=$(COMMIT)' -o "$$dir/ringmaster" $(PROGRAM) && \
	  cp $(firstword $(wildcard /etc/ssl/certs/ca-certificates.crt) /etc/ssl/cert.pem) "$$dir/ca-certificates.crt" && \
	  $(CONTAINERS) build $(if $(findstring podman,$(CONTAINERS)),--format docker) -t ringmaster:latest -f deploy/image/Containerfile "$$dir"

deploy: ## check the Helm chart, and update the manifests in deploy/kubernetes from it
	cd deploy/check && $(GO) vet . && $(GO) test -count=1 . -update

checkdeploy: ## check the Helm chart, and that the manifests match it
	cd deploy/check && $(GO) vet . && $(GO) test -count=1 .

nats: ## test the adapter in examples/nats; needs nats-server
	cd examples/nats && $(GO) vet . && $(GO) test -count=1 .

postgres: ## test the adapter in examples/postgres; needs PostgreSQL's server programs and PgBouncer
	cd examples/postgres && $(GO) test -mod=mod -count=1 .

nginx: ## call a node's API through nginx; NGINX=path selects the program
	$(GO) test ./cluster ./cluster/api -count=1 -v -run '^TestBehindNginx$$' -args -nginx=$(or $(NGINX),/usr/sbin/nginx)

s3: ## test backups in SeaweedFS on loopback; needs weed, or micromamba to install it
	weed=$$(.ci/weed) && $(GO) test ./internal/backups -count=1 -v -run '^TestSeaweedFS$$' -args -weed="$$weed"

protoactor: ## compare the grain in examples/protoactor with its behavior
	cd examples/protoactor && $(GO) test -mod=mod -count=1 .

# A package must work with any C library, so 'make build package' links statically.
ifneq ($(filter package,$(MAKECMDGOALS)),)
build: export CGO_ENABLED = 0
build: export GOOS = linux
endif
PACKAGE_ARCH = $(shell GOARCH=$(GOARCH) $(GO) env GOARCH)

package: $(filter build,$(MAKECMDGOALS)) ## build Debian and RPM packages of VERSION for GOARCH from bin/ringmaster
	@other=$$($(GO) version -m '$(TMP)/ringmaster' | grep -Eo 'GO(OS|ARCH)=.*' | grep -vx -e GOOS=linux -e GOARCH=$(PACKAGE_ARCH)); \
	  [ -z "$$other" ] || { echo "bin/ringmaster was built with" $$other"; run 'make build package GOARCH=$(PACKAGE_ARCH)'"; exit 1; }
	for format in deb rpm; do VERSION=$(VERSION) $(NFPM) package -f deploy/systemd/nfpm.yaml -p $$format -t '$(TMP)/' || exit 1; done

profile: ## update the profile of 'make build', and check that the program still builds
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && \
	  $(GO) test -c -trimpath -o $$dir/cluster.test ./cluster && cd cluster && \
	  $$dir/cluster.test -test.run '^$$' -test.bench 'Writes|Client|Workflows' -test.benchtime 5s -test.cpuprofile ../cmd/ringmaster/work.pgo
	$(MAKE) build

# Most tests of these packages have targets of their own. Each would link a whole node to skip them, so 'make slow' runs the rest.
SUITES = ./clients ./examples/chat ./examples/cursors ./examples/factory ./examples/rides/planted \
         ./internal/dev/life ./internal/dev/mistakes ./internal/dev/scalebench
# The tests that wait start first, and two more processes than cores fill their waits.
QUICK  = ./cmd ./cluster $(filter-out $(SUITES),$(patsubst $(MODULE)%,.%,$(shell $(GO) list -e -find ./...)))
SELECT = $(if $(value RUN),-run '$(value RUN)')
JOBS  ?= $$(($$(getconf _NPROCESSORS_ONLN) + 2))

test: ## run the quick tests of the manual and of PACKAGES, or those that match RUN, with the flags TESTFLAGS
	@$(GO_TEST) -p $(JOBS) ./internal/dev/doctest $(if $(filter ./...,$(PACKAGES)),$(QUICK),$(PACKAGES)) $(SELECT) $(TESTFLAGS)

newestgo: ## run the tests of PACKAGES with the newest Go
	GOTOOLCHAIN=$(NEWEST_GO) $(GO) test $(PACKAGES)

# npm writes these files after an installation.
CLIENTS_MODULES   := clients/node_modules/.package-lock.json
SHOP_MODULES      := examples/shop/typescript/node_modules/.package-lock.json examples/shop/stubs/typescript/node_modules/.package-lock.json
CHAT_MODULES      := examples/chat/node_modules/.package-lock.json
DASHBOARD_MODULES := cluster/dashboard/web/node_modules/.package-lock.json
DOCS_MODULES      := docs/node_modules/.package-lock.json
%/node_modules/.package-lock.json: %/package-lock.json
	cd $* && npm ci --no-fund --no-audit --ignore-scripts

modules: $(CLIENTS_MODULES) $(SHOP_MODULES) $(CHAT_MODULES) $(DASHBOARD_MODULES) $(DOCS_MODULES) ## install all npm packages
	@# npx gives up an installation if it starves, as it can in CI's steps of low priority.
	$(BUF) --version

# $(call compile,directory) builds the TypeScript package as ES modules, and for CommonJS.
compile = npx tsc -p typescript --outDir $(1) && npx tsc -p typescript/tsconfig.commonjs.json --outDir $(1)/commonjs && \
  echo '{ "type": "commonjs" }' >$(1)/commonjs/package.json

typescript: $(CLIENTS_MODULES) ## format the TypeScript package, and build it into clients/typescript/dist
	cd clients && npx biome check --write && rm -rf typescript/dist && $(call compile,typescript/dist)

checktypescript: $(CLIENTS_MODULES) ## check the TypeScript package: types, lint, size, and that its build matches its source
	cd clients && npx biome check --error-on-warnings
	@cd clients && new=$$(mktemp -d) && trap 'rm -rf "$$new"' EXIT && $(call compile,"$$new") && \
	  { diff -r "$$new" typescript/dist || { echo "the build is out of date: make typescript"; exit 1; }; }
	@cd clients && size=$$(echo 'export * from "@ringmaster/client"; export * from "@ringmaster/client/react"' | \
	  npx esbuild --bundle --minify --format=esm --external:react | gzip -9 | wc -c) && \
	  echo "the client and its hooks have $$size bytes, minified and compressed; the limit is 14,000" && [ $$size -gt 1000 -a $$size -lt 14000 ]

clients: $(CLIENTS_MODULES) $(SHOP_MODULES) ## run the conformance suite, and call three nodes from Python, Node.js, Chromium and curl, with COMMANDS=10000 under kills
	$(GO) test ./clients -count=1 -timeout 20m -v -run '^TestPackages$$' -args -clients -clients.commands=$(COMMANDS)
	$(GO) build -o '$(TMP)/ringmaster-clients' ./cmd/ringmaster
	$(GO) test ./examples/shop -count=1 -v -run '^TestClients$$' -args -clients.program='$(TMP)/ringmaster-clients'

pages: $(CLIENTS_MODULES) ## use a page in Chromium and Firefox, behind nginx with TLS; LONG_PAGES=true takes minutes
	$(GO) test ./clients -count=1 -timeout 20m -v -run '^TestPages$$' -args -clients.nginx=$(or $(NGINX),/usr/sbin/nginx) \
	  -clients.long=$(or $(LONG_PAGES),false)

web: $(CLIENTS_MODULES) ## use a project of 'ringmaster new --web' in Chromium; SCREENSHOTS=dir saves pictures
	$(GO) test ./clients -count=1 -v -run '^TestWebProject$$' -args -clients -clients.screenshots='$(abspath $(SCREENSHOTS))'

chat: $(CHAT_MODULES) ## check the pages of examples/chat and examples/cursors, and use them in Chromium; SCREENSHOTS=dir saves pictures
	cd examples/chat && npm run --silent check
	$(GO) test ./examples/chat -count=1 -v -run '^TestBrowser$$' -args -chat.browser -chat.screenshots='$(abspath $(SCREENSHOTS))'
	$(GO) test ./examples/cursors -count=1 -v -run '^TestBrowser$$' -args -cursors.nginx=$(or $(NGINX),/usr/sbin/nginx) \
	  -cursors.screenshots='$(abspath $(SCREENSHOTS))'

race: ## run the tests of RACE with the race detector, in short mode
	$(GO) test -race -short -run . -skip '$(value SKIP)' -timeout 2h $(RACE)

# The packages that start goroutines. The engine starts none, but several share its loop.
STARTS     = ^[[:space:]]+go [[:alpha:]]|\.Go\(|time\.AfterFunc\(
GOROUTINES = ./actors/loop/ $(sort $(dir $(shell grep -rlE '$(STARTS)' --include='*.go' --exclude='*_test.go' \
               --exclude-dir=testdata --exclude-dir=node_modules ./cluster ./cmd ./internal)))
# The slow tests of these packages are short enough for the race detector, except those that reopen a store after each of many faults.
RACE_SLOW  = ./cluster/api/... ./cluster/gossip/ ./cluster/storage/ ./cluster/transport/
RACE_SKIP  = PowerLoss|FullDiskKeeps|DamageNeverLoses|LaterRecords|LostBlocks|TornTail|InterruptedFirstStart|LogsAreReused|LightLoad

# The race detector compiles everything again, which is faster without inlining.
quickrace: export GOFLAGS += '-gcflags=all=-dwarf=false -l'
quickrace: ## run the race detector on the packages that start goroutines, without most slow tests
	$(GO) test -race -short -timeout 20m $(filter-out $(RACE_SLOW) ./cluster/api/% ./cluster/sim/ ./internal/dev/%,$(GOROUTINES))
	$(GO) test -race -short -timeout 20m -run . -skip '$(RACE_SKIP)' $(RACE_SLOW)

# The names of the tests that call testkit.Slow, and their packages. Those that take longest start first.
SLOW_FILES    = $(shell grep -rl --include='*_test.go' --exclude-dir=node_modules 'testkit\.Slow[()]' .)
SLOW_TESTS    = $(shell awk -F '[ ()]' '/^func / {name = $$2} /testkit\.Slow[()]/ {printf "%s%s", bar, name; bar = "|"}' $(SLOW_FILES))
SUITE_TESTS   = $(shell awk -F '[ ()]' '/^func (Test|Example|Fuzz)/ {printf "|%s", $$2}' $(SUITES:=/*_test.go))
SLOW_ALL      = ./cluster/sim ./internal/dev/doctest ./cluster ./cmd $(sort $(patsubst %/,%,$(dir $(SLOW_FILES))))
SLOW_FOLDERS  = $(patsubst %/,%,$(addprefix ./,$(SLOW_ONLY:./%=%)))
SLOW_PATTERNS = $(subst /...,,$(SLOW_FOLDERS)) $(subst /...,/%,$(SLOW_FOLDERS))
SLOW_PACKAGES = $(filter-out $(SLOW_EXCEPT),$(filter $(SLOW_PATTERNS),$(SLOW_ALL) $(SUITES)))

slow: ## run the tests that 'make test' leaves out for time; SLOW_ONLY selects packages
	@$(foreach p,$(SLOW_FOLDERS),$(if $(wildcard $(subst %,*,$(subst /...,,$(p)))),,$(error SLOW_ONLY: no folder matches $(p))))
	@echo 'slow tests of: $(or $(sort $(SLOW_PACKAGES)),no package)'
	@[ -z '$(SLOW_PACKAGES)' ] || SLOW=1 $(GO_TEST) -count=1 -timeout 2h -run '^($(SLOW_TESTS)$(SUITE_TESTS))$$' -skip '$(value SKIP)' $(SLOW_PACKAGES)

stress: PACKAGES = ./cluster ./cmd
stress: ## repeat the quick tests of PACKAGES, or those that match RUN, RUNS=10 times beside BUSY=2 busy processes
	$(GO_TEST) -p 1 -count=1 -timeout 0 -exec "'$(CURDIR)/.ci/stress' $(or $(RUNS),10) $(BUSY)" $(PACKAGES) $(SELECT) $(TESTFLAGS)

mutants: ## list the small changes of FILES that no test notices, with the flags ARGS; ARGS=-help lists them
	$(GO) run ./internal/dev/mutants $(ARGS) $(FILES)

long: ## run all tests in full, with real network splits and gigabytes of state
	LONG=1 $(call resumable,tests,./...)

builds: ## build the program as 'go install' does, and build and vet it for macOS and Windows
	$(GO) build -o /dev/null ./cmd/ringmaster
	GOOS=darwin GOARCH=arm64 $(GO) build -o /dev/null ./cmd/ringmaster
	GOOS=windows $(GO) build -o /dev/null ./cmd/ringmaster
	GOOS=darwin GOARCH=arm64 $(GO) vet ./...
	GOOS=windows $(GO) vet ./...

upgrade: $(CLIENTS_MODULES) ## upgrade real processes from each RELEASE and back, under load, and call new nodes with its packages
	$(GO) test ./cluster/chaos -count=1 -timeout 30m -v -run '^TestUpgrade$$' -args -upgrade.from='$(RELEASE)'
	$(GO) test ./clients -count=1 -timeout 20m -v -run '^TestReleasedPackages$$' -args -clients.releases='$(RELEASE)' -clients.commands=1000

life: ## put real processes through faults and all that an operator does, for LIFE=5m; SEED=n repeats a story; SECRET=true uses a cluster secret, and FIREWALL=true a firewall
	@case '$(LIFE)' in [1-9]* | 0*[1-9]*) ;; *) echo 'LIFE must be a duration above zero, such as 5m'; exit 1 ;; esac
	$(GO) test $(if $(filter true,$(FIREWALL)),-exec 'unshare --net') ./internal/dev/life -count=1 -timeout 0 -v -run '^TestLife$$' \
	  -args -life.duration=$(LIFE) -life.seed=$(SEED) -life.secret=$(or $(SECRET),false) -life.firewall=$(or $(FIREWALL),false)

soak: ## run all features on three nodes without faults for SOAK=130m, and check that memory, rows and disk level off
	$(GO) test ./internal/dev/life -count=1 -timeout 0 -v -run '^TestSoak$$' -args -life.soak=$(SOAK)

vulnerabilities: ## look for known vulnerabilities in the code that the programs reach; needs the network
	$(GOVULNCHECK) ./...

checkworkflows: ## lint the GitHub workflows
	GO=$(GO) .ci/actionlint

lint: ringvet ## run vet, ringvet and golangci-lint, and check the proto files
	$(GO) vet $(PACKAGES)
	$(GOLANGCI_LINT) run $(PACKAGES)
	$(BUF) lint
	$(BUF) format --diff --exit-code

# The linter's cache depends on the go.mod where it starts. So it starts here, in a workspace, and reuses the analyses of 'make lint'.
# It compiles their large dependencies only for their types.
lintmodules: export GOFLAGS += $(foreach p,k8s.io sigs.k8s.io helm.sh go.etcd.io/etcd github.com/redis,'-gcflags=$(p)/...=-dwarf=false -N -l')
lintmodules: ## run golangci-lint, which includes vet, on the nested MODULES
	@mkdir -p '$(TMP)' && export GOWORK='$(TMP)/lint.work' && for module in $(MODULES); do \
	  echo "$$module" && rm -f "$$GOWORK" && $(GO) work init . "$$module" && $(GOLANGCI_LINT) run "./$$module/..." || exit 1; \
	done

ringvet: ## check behaviors and workflows for violations of their rules
	$(GO) run ./cmd/ringvet -test=false $(PACKAGES)

# The examples with gRPC generate their protobuf modules when they run. 'make clients' checks the types of its own scripts.
TYPED_PYTHON := clients/python/ringmaster_client clients/python/build_backend.py examples/shop/python
checkpython: ## lint the Python code, and check its types; needs flake8 and mypy
	flake8 --max-line-length 140 $$(git ls-files '*.py')
	mypy --cache-dir '$(TMP)/mypy/strict' --strict $(TYPED_PYTHON)
	mypy --cache-dir '$(TMP)/mypy' --check-untyped-defs --ignore-missing-imports $$(git ls-files '*.py' :!clients :!examples/shop/python)

fix: ## format the code and apply automatic lint fixes
	$(GOLANGCI_LINT) fmt ./...
	$(GOLANGCI_LINT) run --fix ./...
	$(BUF) format --write

generate: bin/protoc-gen-go-$(PROTOBUF) ## generate Go code from the proto files, and the examples' types for other languages
	PATH="$(TMP):$$PATH" $(BUF) generate
	$(BUF) generate --template examples/protoactor/buf.gen.yaml
	$(GO) test ./internal/clienttypes -count=1 -run '^TestExamplesAreUpToDate$$' -update

reference: ## generate the pages in docs/reference, llms.txt, and the AGENTS.md of new projects
	$(GO) test ./internal/dev/doctest -count=1 -run '^TestReference' -update

bin/protoc-gen-go-$(PROTOBUF):
	GOBIN='$(TMP)' $(GO) install google.golang.org/protobuf/cmd/protoc-gen-go@$(PROTOBUF)
	cp '$(TMP)/protoc-gen-go' $@

checkgenerate: bin/protoc-gen-go-$(PROTOBUF) ## check that the generated code is up to date
	@new=$$(mktemp -d); trap 'rm -rf "$$new"' EXIT; \
	  PATH="$(TMP):$$PATH" $(BUF) generate --output "$$new" || exit 1; \
	  $(BUF) generate --template examples/protoactor/buf.gen.yaml --output "$$new" || exit 1; \
	  list() { cd "$$1" && find . -name '*.pb.go' -not -path './bin/*' -not -path './.git/*' | sort; }; \
	  made=$$(list "$$new"); have=$$(list .); \
	  [ "$$made" = "$$have" ] || { echo "generated code is missing or left over: make generate"; exit 1; }; \
	  for f in $$made; do cmp "$$new/$$f" "$$f" || { echo "$$f is out of date: make generate"; exit 1; }; done; \
	  echo "generated code is up to date: $$(echo "$$made" | wc -l) files"

breaking: ## check that messages of each RELEASE stay readable, including logs on disk
	for release in $(RELEASE); do \
	  commit=$$(git rev-parse --verify "$$release^{commit}") && \
	  $(BUF) breaking --against "$$(git rev-parse --git-common-dir)#format=git,ref=$$commit" || exit 1; \
	done

released: ## record the exported API of all releases, which later ones must keep
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && $(GO) build -o "$$dir/generate" ./internal/dev/released/generate && \
	  for release in $(RELEASES); do \
	    mkdir "$$dir/$$release" && git archive $$release | tar -x -C "$$dir/$$release" && \
	    (cd "$$dir/$$release" && ../generate $$release "$$dir") || exit 1; \
	  done && \
	  find internal/dev/released -maxdepth 1 -name '*.go' ! -name doc.go -delete && mv "$$dir"/*.go internal/dev/released

cover: ## show test coverage
	@mkdir -p bin
	$(GO) test -short -run . -coverpkg=./... -coverprofile='$(TMP)/cover.out' ./...
	$(GO) tool cover -func='$(TMP)/cover.out' | tail -1

bench: ## run the benchmarks
	$(GO) test -run '^$$' -bench . -benchmem ./...

scalebench: build ## run the benchmarks BENCH of docs/scale.md on real processes, with the flags ARGS
	$(GO) test ./internal/dev/scalebench -run '^$$' -bench '(?i)$(or $(BENCH),.)' -benchtime 1x -count $(or $(RUNS),1) -timeout 3h -args -program='$(TMP)/ringmaster' $(ARGS)

writebench: build ## compare with etcd, Restate, Proto.Actor and Centrifuge, with the flags ARGS; ARGS=-help lists them
	cd internal/dev/writebench/peers && $(GO) build -o '$(TMP)/etcd' go.etcd.io/etcd/server/v3 && $(GO) build -o '$(TMP)/restate-handlers' .
	cd internal/dev/writebench/peers && $(GO) build -o '$(TMP)/centrifuge' ./centrifuge
	cd internal/dev/writebench && $(GO) build -mod=mod -o '$(TMP)/writebench' .
	@exec '$(TMP)/writebench' $(ARGS)

# PostgreSQL's user may be unable to enter the repository, so the data goes elsewhere.
effectbench: ## price each effect of a turn beside PostgreSQL and JetStream, with writebench's flags ARGS
	GOBIN='$(TMP)' $(GO) install github.com/nats-io/nats-server/v2@v2.15.2
	cd internal/dev/writebench && $(GO) build -mod=mod -o '$(TMP)/writebench' .
	@exec '$(TMP)/writebench' -effects all -warmup 500ms -duration 2s -dir /var/tmp -postgres "$$(pg_config --bindir)" $(ARGS)

savinabench: ## run the programs of examples/savina beside Proto.Actor, with writebench's flags ARGS
	cd internal/dev/writebench && $(GO) build -mod=mod -o '$(TMP)/writebench' .
	@exec '$(TMP)/writebench' -savina all -warmup 200ms -duration 2s $(ARGS)

fuzz: ## divide BUDGET=30 minutes among the fuzz targets
	GO=$(GO) .ci/fuzz $(or $(BUDGET),30)

sim: ## simulate SEEDS=200 clusters from FIRST=1 on, or as many as fit into BUDGET minutes, or repeat SEED=n
ifneq ($(if $(SEED),,$(BUDGET)),)
	$(GO) test -exec "'$(CURDIR)/.ci/simulate' $(BUDGET) $(FIRST)" -count=1 -timeout 0 ./cluster/sim -v -run '$(SIM)'
else
	$(call resumable,subtests,./cluster/sim -v -run '$(SIM)' -args $(if $(SEED),-sim.seed=$(SEED),-sim.first=$(FIRST) -sim.seeds=$(SEEDS)))
endif

seeds: ## repeat the simulations that once failed
	GO=$(GO) .ci/seeds

plants: ## check that simulations find planted defects; PLANTS=a,b selects some
	$(call resumable,subtests,./cluster/sim -v -run '^TestPlantedDefects$$' -args -sim.plants=$(PLANTS))

mistakes: ## check that simulations find mistakes and bugs planted in behaviors; MISTAKES=pattern selects some
	cd internal/dev/mistakes && $(GO) test -timeout 6h -run '^Test(Everywhere|Bugs)$$' -mistakes='$(or $(MISTAKES),.)'

reach: ## simulate until every known hazard and fault point is reached, for REACH at most
	$(GO) test ./cluster/sim -count=1 -timeout 6h -v -run '^TestEverythingIsReached$$' -args -sim.long=$(REACH)

docs: $(DOCS_MODULES) ## build the manual as a site in bin/site; DOCS_BASE=/path/ sets its path on the server
	cd docs && npm run --silent build

dashboard: $(DASHBOARD_MODULES) ## build the web dashboard into cluster/dashboard/dist
	cd cluster/dashboard/web && npm run --silent check && npm run --silent build

checkdashboard: $(DASHBOARD_MODULES) ## check the dashboard's types, and that its build matches its source
	cd cluster/dashboard/web && npm run --silent check && npm run --silent build -- --check

dashboardtest: $(DASHBOARD_MODULES) ## test the dashboard in chromium, with generated data and real nodes
	cd cluster/dashboard/web && npm test

screenshots: $(DASHBOARD_MODULES) ## take the screenshots of the documentation
	cd cluster/dashboard/web && node test/screenshots.mjs

model: ## check the Promela models; needs spin
	docs/model/check

clean: ## remove build results
	rm -rf bin
	$(GO) clean -testcache
