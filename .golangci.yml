# Linters that need type information. internal/dev/tidy checks import rules, sizes and words.
version: "2"
run:
  # CI runs it at the lowest priority, beside the tests.
  timeout: 75m
issues:
  # Show all findings, not three of each kind.
  max-issues-per-linter: 0
  max-same-issues: 0
linters:
  # Disabled on purpose:
  #   containedctx  links and nodes own a context for their lifetime
  #   exhaustive    a switch over reply codes lists only the relevant ones
  #   nilerr        errors are often returned as replies
  #   protogetter   messages are never nil where fields are read
  #   recvcheck     a Config is copied to set its defaults
  #   thelper       not every function that takes a T is a helper
  default: none
  enable:
    # Bugs.
    - govet         # with nilness, unusedwrite and waitgroup; protobuf messages must not be copied
    - staticcheck   # finds most real bugs
    - errcheck      # no ignored errors
    - errorlint     # errors.Is and errors.As, never == or a type switch
    - bodyclose     # leaked HTTP bodies
    - noctx         # HTTP and exec without a context cannot be stopped
    - durationcheck # time.Second * time.Second
    - makezero      # append to a slice made with a length
    - reassign      # no changes to other packages' variables
    - copyloopvar   # needless copies of loop variables
    # Dead code.
    - unused
    - ineffassign
    - unparam
    - unconvert
    - wastedassign
    # Imports and calls.
    - depguard         # forbidden modules, with the reason in the message
    - forbidigo        # forbidden calls, likewise
    - gochecknoinits   # no init: start-up order must be visible
    - fatcontext       # no context that grows in a loop
    - interfacebloat   # at most 10 methods
    - nolintlint       # every nolint names its linter and its reason
    # Reading.
    - revive      # exported identifiers have comments in the usual form
    - godot       # comments are sentences
    - misspell    # one spelling, the American
    - dupword     # the the
    - errname     # ErrX and XError
    - sloglint    # one style of log lines
    - modernize   # current Go idioms
    - intrange    # for range n
    - usestdlibvars
    - nakedret
    - predeclared
    - whitespace
    # Tests.
    - testableexamples # an Example without Output does not run
    - usetesting       # t.Context, t.TempDir
  settings:
    govet:
      enable: [nilness, unusedwrite, waitgroup, hostport]
    errcheck:
      exclude-functions:
        # Errors from closing readers or aborted writers are irrelevant.
        - (io.Closer).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (*os.File).Close
        # If a deadline can't be set, the connection is closed and the next read or
        # write fails.
        - (net.Conn).SetDeadline
        - (net.Conn).SetReadDeadline
        - (net.Conn).SetWriteDeadline
        - (*net.TCPConn).SetDeadline
        # Output to a terminal or a test has no better place for its errors.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    modernize:
      # A literal may name an embedded struct, to show which fields belong together.
      disable: [embedlit]
    nolintlint:
      require-explanation: true
      require-specific: true
    sloglint:
      no-mixed-args: true
      static-msg: true
      key-naming-case: snake
    misspell:
      locale: US
    dupword:
      ignore: [for] # endless wait loops
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments: internal/dev/tidy is stricter
        - -ST1003 # names: revive's var-naming
        - -ST1005 # errors may start with the name of a Config field
        - -QF*    # style only
    revive:
      rules:
        - name: exported
        - name: var-naming
        - name: receiver-naming
        - name: context-as-argument
        - name: early-return
        - name: indent-error-flow
        - name: superfluous-else
        - name: unexported-return
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^fmt\.Print
          msg: write to the command's own io.Writer, or log
        - pattern: ^log\.
          msg: use log/slog with the logger you were given
        - pattern: ^time\.After$
          msg: a timer that is not stopped leaks; use time.NewTimer or a context
        - pattern: ^os\.Exit$
          msg: only main may end the process
    depguard:
      rules:
        everywhere:
          list-mode: lax
          deny:
            - pkg: github.com/asynkron/protoactor-go/remote
              desc: one malformed message ends the process; use cluster/transport
            - pkg: github.com/asynkron/protoactor-go/cluster
              desc: this module is the cluster
            - pkg: github.com/stretchr/testify
              desc: got and want with if, or go-cmp
            - pkg: math/rand$
              desc: use math/rand/v2
  exclusions:
    generated: strict
    rules:
      # Commands and examples print to their user and exit.
      - path: (^|/)(cmd/ringmaster|examples|internal/dev/(mutants|released/generate|writebench))/
        linters: [forbidigo]
      # These modules compare Ringmaster with Proto.Actor's own cluster.
      - path: ^(examples/protoactor|internal/dev/writebench)/
        linters: [depguard]
      # Tests may print, ignore cleanup errors and repeat arguments.
      - path: _test\.go
        linters: [forbidigo, noctx, unparam, errcheck, durationcheck]
      # Examples and test fixtures need no comment on each identifier.
      - path: _test\.go
        linters: [revive]
        text: "exported:"
      # These tests compare lists of results as text, such as "OK OK FAILED".
      - path: ^(actors/replica/internal/master/.*|cluster/internal/presence/scenario|internal/dev/tidy/ci)_test\.go$
        linters: [dupword]
        source: ^\s*[^\s/]
      # Speed does not matter in tests.
      - path: _test\.go
        linters: [modernize]
        text: "^(stringsbuilder|fmtappendf|reflecttypefor):"
      # memberlist is configured with a log.Logger; it is bridged to slog there.
      - path: ^cluster/gossip/
        linters: [forbidigo]
        text: use of `log\.
      # Listeners and handshakes end through Close and deadlines.
      - linters: [noctx]
        text: (net\.Listen|tls\.Conn\)\.Handshake) must not be called
      # The files that name the words to avoid.
      - path: ^internal/dev/tidy/(policy|source)_test\.go$
        linters: [misspell]
formatters:
  enable: [gofumpt, gci]
  settings:
    gci:
      sections: [standard, default, prefix(github.com/ringmaster/ringmaster)]
