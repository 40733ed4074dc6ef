package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest.SortOrder;
import io.concordkv.proto.etcdserverpb.RangeRequest.SortTarget;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Arguments of a read, used by the command `get` and in transactions.
final class GetArguments {
  @Parameters(
      arity = "0..*",
      paramLabel = "key [end]",
      description = "end: end of the range, exclusive")
  List<String> arguments = List.of();

  @Option(names = "--prefix", description = "read all keys with this prefix")
  boolean prefix;

  @Option(names = "--from-key", description = "read this key and all greater ones")
  boolean fromKey;

  @Option(names = "--limit", paramLabel = "n", description = "maximum number of keys")
  long limit;

  @Option(names = "--rev", paramLabel = "revision", description = "read the state at this revision")
  long revision;

  @Option(names = "--order", paramLabel = "ASCEND|DESCEND", description = "sort order")
  String order = "";

  @Option(
      names = "--sort-by",
      paramLabel = "CREATE|KEY|MODIFY|VALUE|VERSION",
      description = "sort criterion")
  String sortBy = "";

  @Option(names = "--stream", description = "no effect, accepted for compatibility with etcdctl")
  void stream(boolean ignored) {}

  @Option(names = "--keys-only", description = "omit the values")
  boolean keysOnly;

  @Option(names = "--count-only", description = "print only the number of keys")
  boolean countOnly;

  @Option(names = "--print-value-only", description = "omit the keys (simple format only)")
  boolean valuesOnly;

  @Option(
      names = "--consistency",
      paramLabel = "l|s",
      description = "l: linearizable; s: serializable, local data that may be stale")
  String consistency = "l";

  @Option(
      names = "--min-mod-rev",
      paramLabel = "revision",
      description = "minimum revision of the last change")
  long minModified;

  @Option(
      names = "--max-mod-rev",
      paramLabel = "revision",
      description = "maximum revision of the last change")
  long maxModified;

  @Option(
      names = "--min-create-rev",
      paramLabel = "revision",
      description = "minimum revision of the creation")
  long minCreated;

  @Option(
      names = "--max-create-rev",
      paramLabel = "revision",
      description = "maximum revision of the creation")
  long maxCreated;

  RangeRequest request() {
    var keys =
        EncodedRange.of(
            arguments,
            prefix,
            fromKey,
            "get command needs one argument as key and an optional argument as range_end");
    var request =
        RangeRequest.newBuilder()
            .setKey(keys.key())
            .setRangeEnd(keys.end())
            .setLimit(limit)
            .setRevision(revision)
            .setSerializable(serializable())
            .setKeysOnly(keysOnly)
            .setCountOnly(countOnly)
            .setMinModRevision(minModified)
            .setMaxModRevision(maxModified)
            .setMinCreateRevision(minCreated)
            .setMaxCreateRevision(maxCreated)
            .setSortTarget(target())
            .setSortOrder(sortOrder());
    // Keys are in ascending order anyway. Requesting that order would only make the server sort.
    if (request.getSortTarget() == SortTarget.KEY && request.getSortOrder() == SortOrder.ASCEND) {
      request.setSortOrder(SortOrder.NONE);
    }
    return request.build();
  }

  private boolean serializable() {
    return switch (consistency) {
      case "l" -> false;
      case "s" -> true;
      default ->
          throw new CommandFailure(
              ExitCode.BAD_FEATURE, "unknown consistency flag \"" + consistency + "\"");
    };
  }

  private SortOrder sortOrder() {
    return switch (order.toUpperCase(Locale.ROOT)) {
      case "" -> SortOrder.NONE;
      case "ASCEND" -> SortOrder.ASCEND;
      case "DESCEND" -> SortOrder.DESCEND;
      default -> throw new CommandFailure(ExitCode.BAD_FEATURE, "bad sort order " + order);
    };
  }

  private SortTarget target() {
    return switch (sortBy.toUpperCase(Locale.ROOT)) {
      case "", "KEY" -> SortTarget.KEY;
      case "CREATE" -> SortTarget.CREATE;
      case "MODIFY" -> SortTarget.MOD;
      case "VALUE" -> SortTarget.VALUE;
      case "VERSION" -> SortTarget.VERSION;
      default -> throw new CommandFailure(ExitCode.BAD_FEATURE, "bad sort target " + sortBy);
    };
  }
}
