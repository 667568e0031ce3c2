version: v2
plugins:
  - local: protoc-gen-go
    out: .
    opt:
      - module=github.com/ringmaster/ringmaster
  - local: [go, run, ./cmd/protoc-gen-ringmaster]
    out: .
    strategy: all
    opt:
      - module=github.com/ringmaster/ringmaster
