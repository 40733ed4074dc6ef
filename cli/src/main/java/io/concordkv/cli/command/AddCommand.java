package io.concordkv.cli.command;

import io.concordkv.cli.print.FieldsText;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.member.print.JsonText;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "add",
    description = {
      "Add to the integer in a key atomically, and print the sum",
      "A missing key counts as 0. An existing key keeps its lease."
    })
final class AddCommand extends ClientCommand {
  @Mixin private AddArguments arguments = new AddArguments();
  @Mixin private IdempotencyOption idempotency = new IdempotencyOption();

  @Override
  public void run() {
    refuse(OutputFormat.TABLE, OutputFormat.PROTOBUF);
    var add = arguments.request();
    long min = add.hasMin() ? add.getMin() : Long.MIN_VALUE;
    long max = add.hasMax() ? add.getMax() : Long.MAX_VALUE;
    var kv = idempotency.kv(client());
    var options = AddOptions.DEFAULT.withMin(min).withMax(max).withLease(add.getLease());
    long sum =
        kv.add(
            add.getKey(),
            add.getDelta(),
            add.getTtl() > 0 ? options.withTimeToLive(Duration.ofSeconds(add.getTtl())) : options);
    switch (format()) {
      case JSON -> out().line(new JsonText().open('{').name("sum").raw(sum).close('}').toString());
      case FIELDS -> new FieldsText(out(), false).raw("Sum", sum);
      case SIMPLE, TABLE, PROTOBUF -> out().line(Long.toString(sum));
    }
  }
}
