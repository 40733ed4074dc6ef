package io.concordkv.cli.command;

import io.concordkv.cli.print.KvPrinter;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.proto.etcdserverpb.RangeResponse;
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
