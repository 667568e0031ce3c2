# 'make help' lists the targets for daily work, and 'make helpall' the others. CONTRIBUTING.md says when to use each.
# A variable with ?= is a parameter of the targets below it: make sim SEEDS=10

# No target is a file, except the npm packages.
.PHONY: $(shell sed -n 's/^\([a-z0-9]*\):.*/\1/p' $(MAKEFILE_LIST))

PACKAGES ?= ./...
BIN      := $(CURDIR)/bin
BUF      := npx --yes @bufbuild/buf@1.76.0
# Runs tests without cached results, including the slow ones.
GO_TEST  := SLOW=1 go test -count=1

##@ Daily work

all: checkgenerate lint slow ## check the generated code, lint, and run all tests that need only Go

help: ## list the targets for daily work
	@$(MAKE) -s helpall | sed '/^$$/q'
	@echo "'make helpall' lists all targets."

helpall:
	@awk -F ':.*## ' '/^##@/ {print (n++ ? "\n" : "") substr($$0, 5)} /^[a-z0-9]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

dev: ## build the program, and start three nodes with the flags ARGS
	go build -o bin/dev/ringmaster ./cmd/ringmaster
	@exec bin/dev/ringmaster dev $(ARGS)

test: ## run the quick tests
	go test ./...

slow: ## run the quick and the slow tests of PACKAGES
	SLOW=1 go test -timeout 2h $(PACKAGES)

check: ## run the checks that your changes since BASE=main need
	@.ci/check $(BASE)

lint: ## run ringvet, vet and golangci-lint on PACKAGES, and lint the proto files
	go run ./cmd/ringvet -test=false $(PACKAGES)
	go vet $(PACKAGES)
	.ci/golangci-lint run $(PACKAGES)
	$(BUF) lint
	$(BUF) format --diff --exit-code

fix: ## format the code, and apply the linter's automatic fixes
	.ci/golangci-lint fmt ./...
	.ci/golangci-lint run --fix ./...
	$(BUF) format --write

generate: ## generate Go code from the proto files, and the examples' types for other languages
	$(call generate,.)
	$(GO_TEST) ./internal/clienttypes -run '^TestExamplesAreUpToDate$$' -update

reference: ## generate the pages in docs/reference, llms.txt, the AGENTS.md of new projects, and the replay in docs/labs
	$(GO_TEST) ./internal/dev/doctest -run '^TestReference' -update

SEEDS ?= 200
FIRST ?= 1
SIM   ?= ^(TestSwarm|TestTrials|TestTransactions|TestBacklogOnStarvedNodes|TestLargeBacklogs|TestCrashingWorkIsHeld|TestHiddenDamageAndALostDisk|TestChangeFeeds|TestDisasters)$$
sim: ## simulate SEEDS=200 clusters from FIRST=1 on, or as many as fit into BUDGET minutes, or repeat SEED=n
ifdef SEED
	$(GO_TEST) -timeout 0 ./cluster/sim -v -run '$(SIM)' -sim.seed=$(SEED)
else ifdef BUDGET
	$(GO_TEST) -timeout 0 -exec "'$(CURDIR)/.ci/simulate' $(BUDGET) $(FIRST)" ./cluster/sim -v -run '$(SIM)'
else
	$(GO_TEST) -timeout 0 ./cluster/sim -v -run '$(SIM)' -sim.first=$(FIRST) -sim.seeds=$(SEEDS)
endif

PGO    := -pgo=cmd/ringmaster/work.pgo
COMMIT  = -X github.com/ringmaster/ringmaster/cmd.commit=$(shell git describe --always --abbrev=12 --exclude='*' --dirty=+changes 2>/dev/null)
build: ## build bin/ringmaster with profile-guided optimization
	go build -trimpath -tags pebblegozstd $(PGO) -ldflags '$(COMMIT)' -o '$(BIN)/ringmaster' ./cmd/ringmaster

clean: ## remove build results
	rm -rf bin
	go clean -testcache

##@ Static checks

# $(call generate,directory) writes the Go code of the proto files. The generator has the version that go.mod links.
generate = GOBIN='$(BIN)' go install google.golang.org/protobuf/cmd/protoc-gen-go && \
  PATH="$(BIN):$$PATH" $(BUF) generate --output $(1) && $(BUF) generate --template examples/protoactor/buf.gen.yaml --output $(1)

# The underscore hides the folder from the go command.
checkgenerate: ## check that the generated code is up to date
	rm -rf bin/_generated && $(call generate,bin/_generated)
	@list() { (cd "$$1" && find . -name '*.pb.go' -not -path './bin/*' | sort | xargs cksum); }; \
	  list . >bin/checksums.txt && list bin/_generated | diff bin/checksums.txt - || { echo "run 'make generate'"; exit 1; }

breaking: ## check that the messages of all releases stay readable, including logs on disk
	for commit in $$(cut -d ' ' -f 2 internal/dev/released/releases.txt); do \
	  $(BUF) breaking --against "$$(git rev-parse --git-common-dir)#format=git,ref=$$commit" || exit 1; \
	done

MODULES ?= $(patsubst %/go.mod,%,$(shell git ls-files '*/go.mod'))
# A workspace lets the linter reuse its analyses of the main module.
lintmodules: ## run golangci-lint, which includes vet, on the nested MODULES
	@mkdir -p bin && export GOWORK='$(BIN)/lint.work' && for module in $(MODULES); do \
	  echo "$$module" && rm -f "$$GOWORK" && go work init . "$$module" && .ci/golangci-lint run "./$$module/..." || exit 1; \
	done

# The examples with gRPC generate their protobuf modules when they run. 'make clients' checks the types of its own scripts.
checkpython: ## lint the Python code, and check its types; needs flake8 and mypy
	flake8 --max-line-length 140 $$(git ls-files '*.py')
	mypy --cache-dir bin/mypy/strict --strict clients/python/ringmaster_client clients/python/build_backend.py examples/shop/python
	mypy --cache-dir bin/mypy --check-untyped-defs --ignore-missing-imports $$(git ls-files '*.py' :!clients :!examples/shop/python)

checkworkflows: ## lint the GitHub workflows
	.ci/actionlint

vulnerabilities: ## look for known vulnerabilities in the code that the programs reach; needs the internet
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

builds: export GOFLAGS =
builds: ## build the program as 'go install' does, and build and vet it for macOS and Windows
	go build -o /dev/null ./cmd/ringmaster
	GOOS=darwin GOARCH=arm64 go build -o /dev/null ./cmd/ringmaster
	GOOS=windows go build -o /dev/null ./cmd/ringmaster
	GOOS=darwin GOARCH=arm64 go vet ./...
	GOOS=windows go vet ./...

##@ TypeScript, the dashboard and the manual's site

# npm writes this file when it has installed a folder's packages.
INSTALLED := node_modules/.package-lock.json
%/$(INSTALLED): %/package-lock.json
	cd $* && npm ci --no-fund --no-audit --ignore-scripts

CLIENTS   := clients/$(INSTALLED)
SHOP      := examples/shop/typescript/$(INSTALLED) examples/shop/stubs/typescript/$(INSTALLED)
DASHBOARD := cluster/dashboard/web/$(INSTALLED)

modules: $(CLIENTS) $(SHOP) $(DASHBOARD) examples/chat/$(INSTALLED) docs/$(INSTALLED) ## install all npm packages, and buf
	$(BUF) --version

# $(call compile,directory) builds the TypeScript package.
compile = rm -rf $(1) && npx tsc -p typescript --outDir $(1)

typescript: $(CLIENTS) ## format the TypeScript package, and build it into clients/typescript/dist
	cd clients && npx biome check --write && $(call compile,typescript/dist)

checktypescript: $(CLIENTS) ## check the TypeScript package: types, lint, size, and that its build matches its source
	cd clients && npx biome check --error-on-warnings && $(call compile,../bin/typescript)
	@diff -r bin/typescript clients/typescript/dist || { echo "run 'make typescript'"; exit 1; }
	@cd clients && size=$$(echo 'export * from "@ringmaster/client"; export * from "@ringmaster/client/react"' | \
	  npx esbuild --bundle --minify --format=esm --external:react | gzip -9 | wc -c) && \
	  echo "the client and its hooks have $$size bytes, minified and compressed; the limit is 14,000" && [ $$size -gt 1000 -a $$size -lt 14000 ]

dashboard: $(DASHBOARD) ## build the dashboard and the page of 'lab --play' into their folders dist
	cd cluster/dashboard/web && npm run --silent check && npm run --silent build

checkdashboard: $(DASHBOARD) ## check the dashboard's types, and that its build matches its source
	cd cluster/dashboard/web && npm run --silent check && npm run --silent build -- --check

screenshots: docs ## take the manual's screenshots of the dashboard, and record the playground; needs img2webp
	cd cluster/dashboard/web && node test/screenshots.mjs && node test/play/recording.mjs

docs: docs/$(INSTALLED) $(DASHBOARD) ## build the site, with the playground, in bin/site; DOCS_BASE=/path/ sets its path on the server
	cd docs && npm run --silent build
	node cluster/dashboard/web/site.mjs bin/site/play

##@ Tests with browsers and other programs

NGINX      ?= /usr/sbin/nginx
COMMANDS   ?= 10000
LONG_PAGES ?= false

dashboardtest: $(DASHBOARD) ## test the dashboard in Chromium, with generated data and real nodes
	cd cluster/dashboard/web && npm test

LINKS ?= 1
playground: docs ## use the playground in Chromium; compare the traces of LINKS=1 random links there and in Firefox with the program's
	go build -o bin/ringmaster-playground ./cmd/ringmaster
	cd cluster/dashboard/web && LINKS=$(LINKS) node --test --test-concurrency=1 test/play/*.test.mjs

clients: $(CLIENTS) $(SHOP) ## run the conformance suite, and call nodes from Python, Node.js, Chromium and curl, with COMMANDS=10000 under kills
	$(GO_TEST) ./clients -timeout 20m -v -run '^TestPackages$$' -args -clients -clients.commands=$(COMMANDS)
	go build -o bin/ringmaster-clients ./cmd/ringmaster
	$(GO_TEST) ./examples/shop -v -run '^TestClients$$' -args -clients.program='$(BIN)/ringmaster-clients'

pages: $(CLIENTS) ## use a page in Chromium and Firefox, behind nginx with TLS; LONG_PAGES=true takes minutes
	$(GO_TEST) ./clients -timeout 20m -v -run '^TestPages$$' -args -clients.nginx=$(NGINX) -clients.long=$(LONG_PAGES)

web: $(CLIENTS) ## use a project of 'ringmaster new --web' in Chromium; SCREENSHOTS=dir saves pictures
	$(GO_TEST) ./clients -v -run '^TestWebProject$$' -args -clients -clients.screenshots='$(abspath $(SCREENSHOTS))'

chat: examples/chat/$(INSTALLED) ## use the pages of examples/chat and examples/cursors in Chromium; SCREENSHOTS=dir saves pictures
	cd examples/chat && npm run --silent check
	$(GO_TEST) ./examples/chat -v -run '^TestBrowser$$' -args -chat.browser -chat.screenshots='$(abspath $(SCREENSHOTS))'
	$(GO_TEST) ./examples/cursors -v -run '^TestBrowser$$' -args -cursors.nginx=$(NGINX) -cursors.screenshots='$(abspath $(SCREENSHOTS))'

nginx: ## call a node's API through nginx
	$(GO_TEST) ./cluster ./cluster/api -v -run '^TestBehindNginx$$' -args -nginx=$(NGINX)

nats: ## test the adapter in examples/nats; needs nats-server
	cd examples/nats && go vet . && PATH="$$PATH:/usr/sbin" $(GO_TEST) .

postgres: ## test the adapter in examples/postgres; needs PostgreSQL's server programs and PgBouncer
	cd examples/postgres && $(GO_TEST) -mod=mod .

protoactor: ## compare the grain in examples/protoactor with its behavior
	cd examples/protoactor && $(GO_TEST) -mod=mod .

s3: ## test backups in SeaweedFS; needs weed, or micromamba to install it
	weed=$$(.ci/weed) && $(GO_TEST) ./internal/backups -v -run '^TestSeaweedFS$$' -args -weed="$$weed"

NEWEST_GO ?= go1.27.5
newestgo: ## run the quick tests of PACKAGES with the newest Go
	GOTOOLCHAIN=$(NEWEST_GO) go test $(PACKAGES)

##@ Long tests

nightly: ## run all checks that CI leaves out, with BUDGET=30 minutes for each open-ended one
	.ci/run nightly

long: ## run all tests in full, with real network splits and gigabytes of state
	LONG=1 go test -count=1 -timeout 6h ./...

# $(call except,packages,pattern) lists the packages whose paths don't match.
except = $$(go list $(1) | grep -vE '$(2)')

# The engine and the simulator start no goroutines, except in actors/loop. The skipped tests reopen a store after each of many faults.
quickrace: ## run the race detector on the quick tests of concurrent code, and on the slow tests of the network and the store
	go test -race -short ./actors/loop \
	  $(call except,./cluster/... ./cmd/... ./internal/...,/internal/dev/|/cluster/(sim|api|gossip$$|storage$$|transport$$))
	SLOW=1 go test -race -short ./cluster/api/... ./cluster/gossip ./cluster/storage ./cluster/transport \
	  -skip 'PowerLoss|FullDiskKeeps|DamageNeverLoses|LaterRecords|LostBlocks|TornTail|InterruptedFirstStart|LogsAreReused|LightLoad'

race: ## run the race detector on the quick and the slow tests
	SLOW=1 go test -race -short -timeout 2h $(call except,./actors/... ./cluster/... ./cmd/... ./internal/...,/internal/dev/|/(sim|cmd)$$)

stress: PACKAGES = ./cluster ./cmd
stress: ## repeat the quick tests of PACKAGES, or those that match RUN, RUNS=10 times beside BUSY=2 busy processes
	go test -p 1 -count=1 -timeout 0 -exec "'$(CURDIR)/.ci/stress' $(or $(RUNS),10) $(or $(BUSY),2)" $(PACKAGES) -run '$(value RUN)'

fuzz: ## divide BUDGET=30 minutes among the fuzz targets
	.ci/fuzz $(or $(BUDGET),30)

seeds: ## repeat the simulations that once failed
	.ci/seeds

plants: ## check that simulations find the defects planted in the engine; PLANTS=a,b selects some
	$(GO_TEST) ./cluster/sim -timeout 6h -v -run '^TestPlantedDefects$$' -sim.plants=$(or $(PLANTS),all)

mistakes: ## check that simulations find the mistakes planted in behaviors; MISTAKES=pattern selects some
	$(GO_TEST) ./internal/dev/mistakes -timeout 6h -v -run '^Test(Everywhere|Bugs)$$' -mistakes='$(or $(MISTAKES),.)'

reach: ## simulate until every known hazard and fault point is reached, for REACH=2h at most
	$(GO_TEST) ./cluster/sim -timeout 6h -v -run '^TestEverythingIsReached$$' -sim.long=$(or $(REACH),2h)

model: ## check the Promela models; needs spin
	docs/model/check

RELEASE ?= all
upgrade: $(CLIENTS) ## upgrade real processes from RELEASE (all, newest or a version) and back, and call new nodes with its packages
	$(GO_TEST) ./cluster/chaos -timeout 30m -v -run '^TestUpgrade$$' -args -upgrade.from='$(RELEASE)'
	$(GO_TEST) ./clients -timeout 20m -v -run '^TestReleasedPackages$$' -args -clients.releases='$(RELEASE)' -clients.commands=1000

released: ## compile the manual's programs, the examples and the new projects of the newest release against this code
	$(GO_TEST) ./internal/dev/doctest -timeout 20m -run '^TestProgramsOfTheNewestReleaseCompile$$' -args -released

LIFE     ?= 5m
SECRET   ?= false
FIREWALL ?= false
life: ## put real processes through faults and all that an operator does, for LIFE=5m; SEED=n repeats a story
	@case '$(LIFE)' in [1-9]* | 0*[1-9]*) ;; *) echo 'LIFE must be a duration above zero, such as 5m'; exit 1 ;; esac
	$(GO_TEST) $(if $(filter true,$(FIREWALL)),-exec 'unshare --net') ./internal/dev/life -timeout 0 -v -run '^TestLife$$' \
	  -args -life.duration=$(LIFE) -life.seed=$(SEED) -life.secret=$(SECRET) -life.firewall=$(FIREWALL)

soak: ## run all features on three nodes without faults for SOAK=130m, and check that memory, rows and disk level off
	$(GO_TEST) ./internal/dev/life -timeout 0 -v -run '^TestSoak$$' -args -life.soak=$(or $(SOAK),130m)

##@ Measurements

cover: ## show test coverage
	@mkdir -p bin
	$(GO_TEST) -short -timeout 2h -coverpkg=./... -coverprofile=bin/cover.out ./...
	go tool cover -func=bin/cover.out | tail -1

mutants: ## list the small changes of FILES that no test notices; ARGS=-help lists the flags
	SLOW=1 go run ./internal/dev/mutants $(ARGS) $(FILES)

bench: ## run the Go benchmarks
	go test -run '^$$' -bench . -benchmem ./...

scalebench: build ## run the benchmarks BENCH of docs/scale.md on real processes, RUNS times, with the flags ARGS
	go test ./internal/dev/scalebench -run '^$$' -bench '(?i)$(or $(BENCH),.)' -benchtime 1x -count $(or $(RUNS),1) -timeout 3h \
	  -args -program='$(BIN)/ringmaster' $(ARGS)

WRITEBENCH := go build -C internal/dev/writebench -mod=mod -o '$(BIN)/writebench' . && exec '$(BIN)/writebench'

writebench: build ## compare with etcd, Restate, Proto.Actor and Centrifuge; ARGS=-help lists the flags
	cd internal/dev/writebench/peers && go build -o '$(BIN)/etcd' go.etcd.io/etcd/server/v3 && \
	  go build -o '$(BIN)/restate-handlers' . && go build -o '$(BIN)/centrifuge' ./centrifuge
	@$(WRITEBENCH) $(ARGS)

# PostgreSQL's user may be unable to enter the repository, so the data goes elsewhere.
effectbench: ## price each effect of a turn beside PostgreSQL and JetStream, with writebench's flags ARGS
	GOBIN='$(BIN)' go install github.com/nats-io/nats-server/v2@v2.15.4
	@$(WRITEBENCH) -effects all -warmup 500ms -duration 2s -dir /var/tmp -postgres "$$(pg_config --bindir)" $(ARGS)

savinabench: ## run the programs of examples/savina beside Proto.Actor, with writebench's flags ARGS
	@$(WRITEBENCH) -savina all -warmup 200ms -duration 2s $(ARGS)

tpccbench: ## run TPC-C's transactions beside PostgreSQL, with writebench's flags ARGS
	@$(WRITEBENCH) -tpcc all -warmup 1s -duration 4s -dir /var/tmp -postgres "$$(pg_config --bindir)" $(ARGS)

ycsbbench: ## run YCSB's core workloads beside PostgreSQL, with writebench's flags ARGS
	@$(WRITEBENCH) -ycsb all -warmup 1s -duration 4s -dir /var/tmp -postgres "$$(pg_config --bindir)" $(ARGS)

profile: ## update the profile of 'make build', and check that the program still builds
	go test -trimpath -o bin/cluster.test ./cluster -run '^$$' -bench 'Writes|Client|Workflows' -benchtime 5s -timeout 0 \
	  -cpuprofile cmd/ringmaster/work.pgo
	$(MAKE) build

##@ Packaging

GORELEASER := go run github.com/goreleaser/goreleaser/v2@v2.17.0

release: ## build archives, checksums and SBOMs for all platforms in dist/, without publishing them
	$(GORELEASER) release --snapshot --clean

publish: ## build the same files for the current tag, and upload them as a draft release; needs GITHUB_TOKEN
	$(GORELEASER) release --clean

PROGRAM    ?= ./cmd/ringmaster
CONTAINERS ?= $(shell command -v podman || command -v docker)
image: ## build the image ringmaster:latest of the main package PROGRAM, with podman or docker
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && mkdir -m 755 "$$dir/data" "$$dir/root" && mkdir -m 1777 "$$dir/root/tmp" && \
	  CGO_ENABLED=0 GOOS=linux go build -trimpath $(PGO) -ldflags '-s -w $(COMMIT)' -o "$$dir/ringmaster" $(PROGRAM) && \
	  cp $(firstword $(wildcard /etc/ssl/certs/ca-certificates.crt) /etc/ssl/cert.pem) "$$dir/ca-certificates.crt" && \
	  $(CONTAINERS) build $(if $(findstring podman,$(CONTAINERS)),--format docker) -t ringmaster:latest -f deploy/image/Containerfile "$$dir"

# A package must work with any C library, so 'make build package' links statically.
ifneq ($(filter package,$(MAKECMDGOALS)),)
build: export CGO_ENABLED = 0
build: export GOOS = linux
endif
VERSION ?= 0.0.0
ARCH     = $(shell GOARCH=$(GOARCH) go env GOARCH)
# nfpm runs on this machine, but gets the package's GOARCH.
NFPM     = GOOS= GOARCH= go run -exec 'env GOARCH=$(ARCH)' github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1
package: $(filter build,$(MAKECMDGOALS)) ## build Debian and RPM packages of VERSION for GOARCH from bin/ringmaster
	@other=$$(go version -m '$(BIN)/ringmaster' | grep -Eo 'GO(OS|ARCH)=.*' | grep -vx -e GOOS=linux -e GOARCH=$(ARCH)); \
	  [ -z "$$other" ] || { echo "bin/ringmaster was built with" $$other"; run 'make build package GOARCH=$(ARCH)'"; exit 1; }
	for format in deb rpm; do VERSION=$(VERSION) $(NFPM) package -f deploy/systemd/nfpm.yaml -p $$format -t '$(BIN)/' || exit 1; done

deploy: ## check the Helm chart, and update the manifests in deploy/kubernetes from it
	cd deploy/check && go vet . && $(GO_TEST) . -update

checkdeploy: ## check the Helm chart, and that the manifests match it
	cd deploy/check && go vet . && $(GO_TEST) .
