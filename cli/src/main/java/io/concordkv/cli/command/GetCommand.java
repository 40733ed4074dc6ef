package io.concordkv.cli.command;

import io.concordkv.cli.print.KvPrinter;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "get", description = "Read a key, or a range of keys")
final class GetCommand extends ClientCommand {
  @Mixin private GetArguments arguments = new GetArguments();

  @Option(
      names = "--max-staleness",
      paramLabel = "5s",
      description = "accept data this stale, so that the nearest member can serve it locally")
  private @Nullable String maxStaleness;

  @Option(names = "--snapshot", description = "read all shards as of one point in time")
  private boolean snapshot;

  @Override
  public void run() {
    refuseTable();
    if (arguments.valuesOnly && format() != OutputFormat.SIMPLE) {
      throw badArguments("print-value-only is only for `--write-out=simple`");
    }
    var answer = read();
    new KvPrinter(out(), format(), options().hex(), arguments.valuesOnly, arguments.countOnly)
        .range(answer);
  }

  private RangeResponse read() {
    var request = arguments.request();
    if (snapshot) {
      if (maxStaleness != null || request.getSerializable() || request.getRevision() != 0) {
        throw badArguments(
            "--snapshot reads the latest state: omit --rev, --consistency=s and --max-staleness");
      }
      return client().kv().rangeSnapshot(request, List.of()).getRange();
    }
    if (maxStaleness == null) {
      return client().kv().range(request);
    }
    var bound = GlobalOptions.duration("--max-staleness", maxStaleness);
    if (bound.isNegative() || request.getSerializable()) {
      throw badArguments("--max-staleness is a time such as 5s, and replaces --consistency=s");
    }
    return client().kv().range(request, bound);
  }
}
