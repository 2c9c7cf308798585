# CONTRIBUTING.md describes the conventions behind these rules.
# test/repo enforces the import rules.
version: "2"

run:
  build-tags: [component, cluster, long]
  timeout: 45m # with an empty cache, beside the tests
  allow-parallel-runners: true

linters:
  default: none
  enable:
    - bodyclose
    - contextcheck
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - gochecknoinits
    - gocritic
    - godot
    - gosec
    - govet
    - importas
    - ineffassign
    - interfacebloat
    - intrange
    - misspell
    - modernize
    - nilerr
    - noctx
    - nolintlint
    - protogetter
    - revive
    - sloglint
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usetesting
  settings:
    depguard:
      rules:
        everywhere:
          deny:
            - {pkg: log$, desc: "log/slog, injected"}
            - {pkg: io/ioutil, desc: "use io or os"}
            - {pkg: math/rand$, desc: "math/rand/v2, or crypto/rand"}
            - {pkg: github.com/pkg/errors, desc: "fmt.Errorf with %w"}
            - {pkg: github.com/golang/protobuf, desc: "google.golang.org/protobuf"}
            - {pkg: github.com/gogo/protobuf, desc: "google.golang.org/protobuf"}
            - {pkg: github.com/stretchr/testify, desc: "the standard library and go-cmp"}
            - {pkg: github.com/onsi, desc: "the standard library and go-cmp"}
            - {pkg: github.com/golang/mock, desc: "no mocks of our own code"}
            - {pkg: go.uber.org/mock, desc: "no mocks of our own code"}
            - {pkg: sigs.k8s.io/controller-runtime, desc: "ADR 0006"}
            - {pkg: github.com/envoyproxy/go-control-plane/pkg, desc: "use its protos, but not its caches or server: ADR 0003"}
    errcheck:
      exclude-functions:
        - (*os.File).Close
        - (io.Closer).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (io.ReadCloser).Close
        - (*google.golang.org/grpc.ClientConn).Close
    exhaustive:
      default-signifies-exhaustive: true
    forbidigo:
      analyze-types: true
      forbid:
        - {pattern: '^time\.Sleep$', msg: "wait for a condition, with a deadline"}
        - {pattern: '^(os\.Getenv|os\.LookupEnv|os\.Environ)$', msg: "the environment is read in cmd only"}
        - {pattern: '^(fmt\.Print(|f|ln)|print|println)$', msg: "printing is allowed only in cmd; use a logger or a writer"}
        - {pattern: '^os\.Exit$', msg: "exits belong to main"}
        - {pattern: '^http\.(Get|Post|Head|PostForm|DefaultClient)$', msg: "use a client with a deadline"}
        - {pattern: '^slog\.(Default|SetDefault|Debug|Info|Warn|Error)(Context)?$', msg: "the logger is injected"}
        - {pattern: '^reflect\.DeepEqual$', msg: "cmp.Equal, with protocmp for protos"}
        # Applies only to pure packages; see the exclusions.
        - {pattern: '^time\.(Now|Since|Until|After|AfterFunc|Tick|NewTimer|NewTicker)$', msg: "a pure package has no clock"}
    gocritic:
      enabled-tags: [diagnostic, performance]
      disabled-checks: [hugeParam, rangeValCopy, filepathJoin, stringXbytes, builtinShadowDecl] # values are copied on purpose
    godot:
      scope: declarations
    gosec:
      excludes:
        - G104 # covered by errcheck
        - G115 # ranges are validated on input
        - G204 # commands come from flags and constants
        - G302 # reports directories too; tests check the file modes
        - G304 # paths come from flags and from the state directory
        - G703 # same as G304
    importas:
      no-unaliased: false
      alias:
        - {pkg: k8s.io/api/core/v1, alias: corev1}
        - {pkg: k8s.io/apimachinery/pkg/apis/meta/v1, alias: metav1}
        - {pkg: k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1, alias: apiextensionsv1}
        - {pkg: sigs.k8s.io/gateway-api/apis/v1, alias: gatewayv1}
        - {pkg: sigs.k8s.io/gateway-api/apis/v1beta1, alias: gatewayv1beta1}
        - {pkg: aether.io/aether/api/config/v1, alias: configv1}
        - {pkg: aether.io/aether/api/discovery/v1, alias: discoveryv1}
        - {pkg: 'github.com/envoyproxy/go-control-plane/envoy/config/(core|route|cluster|endpoint|listener|bootstrap|accesslog)/v3', alias: '${1}v3'}
    interfacebloat:
      max: 5
    modernize:
      disable: [newexpr, stringsbuilder] # proto.Uint32(1) shows the type; short strings need no builder
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: empty-block
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
          arguments: [disableStutteringCheck, disableChecksOnMethods] # one comment may cover a group of methods
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
        - name: var-declaration
        - name: var-naming
    sloglint:
      no-mixed-args: true
      no-global: all
      static-msg: true
      key-naming-case: snake
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1023, -QF*]
  exclusions:
    generated: strict
    presets: [std-error-handling]
    warn-unused: false
    rules:
      # Only pure packages are denied the clock.
      - linters: [forbidigo]
        path-except: ^internal/(model|envoy|routing|diagnose|migrate)/
        text: a pure package has no clock
      # Programs, tools and the harness read their environment and print.
      - linters: [forbidigo]
        path: ^(cmd|test|tools|protogen|crdgen|internal/source/crd/fetch)/
        text: (environment|printing|exits)
      - linters: [forbidigo]
        path: _test\.go$
        text: (environment|printing|exits|with a deadline|clock) # sleeps: test/repo
      # The benchmark polls, and production code does not import go-cmp.
      - linters: [forbidigo]
        path: ^test/bench/
        text: wait for a condition
      - linters: [forbidigo]
        path-except: _test\.go$
        text: cmp\.Equal
      # Tests control their own inputs and may ignore cleanup errors.
      - linters: [gosec, noctx, unparam, bodyclose, contextcheck, errcheck, exhaustive, protogetter]
        path: (_test\.go$|^test/|^tools/(backends|catalog|conform)/)
      # The supervisor stops child processes gracefully; a context would kill them.
      - linters: [noctx]
        path: ^internal/(cli/standalone|process/child|source/crd/fetch)/
        text: os/exec
      # Jitter and tests need no cryptographic randomness.
      - linters: [gosec]
        text: G404
      - linters: [gosec] # some directories are world-readable on purpose
        text: G301
      - linters: [gosec] # generated source files are world-readable
        path: ^(tools|protogen|crdgen|internal/source/crd/fetch)/
        text: G306

formatters:
  enable: [gci, gofumpt]
  settings:
    gci:
      sections: [standard, default, prefix(aether.io/aether)]
    gofumpt:
      module-path: aether.io/aether
      extra-rules: false
  exclusions:
    generated: strict

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
