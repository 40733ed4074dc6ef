package io.concordkv.cli.command;

import io.concordkv.cli.text.NumberArguments;
import io.concordkv.client.internal.transaction.AtomicAdds;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.v1.Add;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Arguments of an atomic add, used by the commands `add` and `transaction commit`.
final class AddArguments {
  @Parameters(
      arity = "0..*",
      paramLabel = "key delta",
      hideParamSyntax = true,
      description = "the delta is a decimal integer; a negative one subtracts")
  List<String> arguments = List.of();

  @Option(names = "--min", paramLabel = "N", description = "fail if the sum would be less than N")
  @Nullable String min;

  @Option(
      names = "--max",
      paramLabel = "N",
      description = "fail if the sum would be greater than N")
  @Nullable String max;

  @Option(
      names = "--ttl",
      paramLabel = "period",
      description = "if the add creates the key, delete it after this time, such as 30s or 2h")
  @Nullable String timeToLive;

  @Option(
      names = "--lease",
      paramLabel = "hex id",
      description = "if the add creates the key, attach it to this lease")
  String lease = "0";

  Add request() {
    if (arguments.size() != 2) {
      throw ClientCommand.badArguments("add command needs 2 arguments: a key and a delta");
    }
    long lowest = min == null ? Long.MIN_VALUE : integer("--min", min);
    long highest = max == null ? Long.MAX_VALUE : integer("--max", max);
    if (lowest > highest) {
      throw ClientCommand.badArguments("--min=" + min + " is greater than --max=" + max);
    }
    var key = ByteText.encode(arguments.getFirst());
    long delta = integer("the delta", arguments.getLast());
    long id = NumberArguments.leaseId(lease, "bad lease ID");
    var bounds = AddOptions.DEFAULT.withMin(lowest).withMax(highest);
    if (timeToLive == null) {
      return AtomicAdds.of(key, delta, bounds.withLease(id));
    }
    if (id != 0) {
      throw ClientCommand.badArguments("--ttl gives the key a new lease: leave out --lease");
    }
    return AtomicAdds.of(key, delta, bounds.withTimeToLive(PutArguments.period(timeToLive)));
  }

  private static long integer(String name, String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw ClientCommand.badArguments(
          name + " must be a decimal 64-bit integer, not \"" + text + "\"");
    }
  }
}
