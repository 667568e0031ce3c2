version: v2
modules:
  - path: messages
  - path: examples
  - path: actors/testdata
  - path: cluster/sim/testdata
  - path: internal/dev/life/app
  - path: internal/dev/mistakes/testdata
  - path: internal/dev/specimens
  - path: cmd/internal/rehearsal/testdata
lint:
  use:
    - STANDARD
  except:
    # Go's packages follow the folders of the rooms, not proto package versions.
    - PACKAGE_DIRECTORY_MATCH
    - PACKAGE_VERSION_SUFFIX
  ignore_only:
    # Users import both files as ringmaster/NAME.proto.
    DIRECTORY_SAME_PACKAGE: [messages/ringmaster]
    # Methods of actors often return their state.
    RPC_REQUEST_RESPONSE_UNIQUE: [examples/factory, examples/shop, examples/protoactor, messages/ringmaster/workflow_service.proto]
    RPC_RESPONSE_STANDARD_NAME: [examples/factory, examples/shop, examples/protoactor, messages/ringmaster/workflow_service.proto]
    # A service that was written for Proto.Actor keeps its names, a live query takes the
    # request of its query, and a watcher's command takes a Notice.
    RPC_REQUEST_STANDARD_NAME: [examples/factory, examples/protoactor, examples/shop]
    SERVICE_SUFFIX: [examples/protoactor]
breaking:
  # What was written stays readable: logs on disk and nodes of the version before
  # hold these messages. Names may change, numbers and types may not.
  use:
    - WIRE
