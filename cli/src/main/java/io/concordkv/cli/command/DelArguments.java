package io.concordkv.cli.command;

import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Arguments of a deletion, used by the command `del` and in transactions.
final class DelArguments {
  @Parameters(
      arity = "0..*",
      paramLabel = "key [end]",
      description = "end: end of the range, exclusive")
  List<String> arguments = List.of();

  @Option(names = "--prefix", description = "delete all keys with this prefix")
  boolean prefix;

  @Option(names = "--from-key", description = "delete this key and all greater ones")
  boolean fromKey;

  @Option(names = "--prev-kv", description = "print the deleted key-value pairs")
  boolean previous;

  @Option(names = "--range", description = "no effect, accepted for compatibility with etcdctl")
  boolean range;

  DeleteRangeRequest request() {
    var keys =
        EncodedRange.of(
            arguments,
            prefix,
            fromKey,
            "del command needs one argument as key and an optional argument as range_end");
    return DeleteRangeRequest.newBuilder()
        .setKey(keys.key())
        .setRangeEnd(keys.end())
        .setPrevKv(previous)
        .build();
  }
}
