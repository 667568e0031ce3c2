# Builds releases: 'make release' builds the current commit without publishing it.
# CONTRIBUTING.md describes how a release is published.
version: 2
project_name: ringmaster

before:
  hooks:
    # The tag must be the version that the program reports.
    - sh -c 'test {{ .IsSnapshot }} = true || grep -qx "const version = \"{{ .Version }}\"" cmd/version.go'

builds:
  - main: ./cmd/ringmaster
    env: [CGO_ENABLED=0]
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    # The same commit and Go version give the same files, on any machine.
    flags: [-trimpath, -pgo=cmd/ringmaster/work.pgo]
    ldflags: ['-s -w -X github.com/ringmaster/ringmaster/cmd.commit={{ printf "%.12s" .FullCommit }}']
    mod_timestamp: "{{ .CommitTimestamp }}"

archives:
  - formats: [tar.gz]
    format_overrides:
      - goos: windows
        formats: [zip]
    files: [LICENSE, README.md, CHANGELOG.md, SECURITY.md]
    builds_info:
      mtime: "{{ .CommitDate }}"

checksum:
  name_template: checksums.txt

# One CycloneDX file for each program: the modules in it, with their versions.
sboms:
  - artifacts: binary
    documents: ["{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}.sbom.json"]
    cmd: go
    args: [run, github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0, bin, -json, -output, $document, $artifact]

# CHANGELOG.md has what users need to know.
changelog:
  disable: true

release:
  draft: true
