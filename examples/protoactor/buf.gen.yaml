# Generates the grain's code. 'make generate' runs it in the project's root.
version: v2
inputs:
  - directory: .
    paths: [examples/protoactor]
plugins:
  - local: [go, run, github.com/asynkron/protoactor-go/protobuf/protoc-gen-go-grain]
    out: .
    opt:
      - module=github.com/ringmaster/ringmaster
