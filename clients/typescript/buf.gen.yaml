version: v2
clean: true
inputs:
  - directory: ../../proto/src/main/protobuf
plugins:
  - local: protoc-gen-es
    out: src/proto
    strategy: all
    opt: [target=ts, import_extension=js]
