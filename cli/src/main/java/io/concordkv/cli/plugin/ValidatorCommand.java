package io.concordkv.cli.plugin;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.TextTable;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.member.config.ConfigText;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.ChangeValidatorResponse;
import io.concordkv.proto.v1.ListValidatorsResponse;
import io.concordkv.proto.v1.ValidatorDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Manages the rules for the values of a keyspace.
@Command(
    name = "validator",
    description = "Reject invalid values under a prefix",
    subcommands = {
      ValidatorCommand.Create.class,
      ValidatorCommand.ListAll.class,
      ValidatorCommand.CheckStored.class,
      ValidatorCommand.Drop.class
    })
public final class ValidatorCommand {
  abstract static class Named extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "name of the validator")
    String name = "";

    void report(String change, Supplier<ChangeValidatorResponse> call) {
      refuse(OutputFormat.FIELDS, OutputFormat.PROTOBUF, OutputFormat.TABLE);
      var answer = call.get();
      out()
          .line(
              format() == OutputFormat.JSON
                  ? JsonText.of(answer)
                  : "Validator " + name + " " + change);
      for (var member : answer.getUnconfirmedMembersList()) {
        session()
            .err()
            .println(
                "Warning: member "
                    + ShownText.of(member)
                    + " did not confirm the change. It applies the change when it catches up");
      }
    }
  }

  @Command(name = "create", description = "Validate all future writes under a prefix")
  static final class Create extends Named {
    @Option(names = "--prefix", required = true, description = "key prefix; empty: all keys")
    private String prefix = "";

    @Option(names = "--plugin", description = "plugin on the members (default: json-schema)")
    private String plugin = "json-schema";

    @Option(
        names = "--set",
        paramLabel = "NAME=VALUE",
        description =
            "a setting of the plugin; @FILE reads the value from a file, and @@ stands for @")
    private List<String> settings = new ArrayList<>();

    @Option(names = "--replace", description = "replace a validator of this name in one step")
    private boolean replace;

    @Override
    public void run() {
      var definition =
          ValidatorDefinition.newBuilder()
              .setName(name)
              .setPlugin(plugin)
              .setPrefix(ByteText.encode(prefix));
      for (var setting : settings) {
        var parts = setting.split("=", 2);
        if (parts.length < 2 || parts[1].isEmpty()) {
          throw badArguments("--set needs NAME=VALUE, as in --set=schema=@shop.json");
        }
        definition
            .addSettingsBuilder()
            .setSetting(parts[0].strip().toLowerCase(Locale.ROOT))
            .setValue(value(parts[1]));
      }
      report("created", () -> client().validators().create(definition.build(), replace));
    }

    private static String value(String text) {
      if (!text.startsWith("@")) {
        return text;
      }
      return text.startsWith("@@") ? text.substring(1) : ConfigText.read(text.substring(1));
    }
  }

  @Command(name = "drop", description = "Remove a validator")
  static final class Drop extends Named {
    @Override
    public void run() {
      report("dropped", () -> client().validators().drop(name));
    }
  }

  @Command(name = "list", description = "List the validators; -w json adds their settings")
  static final class ListAll extends ClientCommand {
    @Override
    public void run() {
      refuse(OutputFormat.FIELDS, OutputFormat.PROTOBUF);
      var all = client().validators().list();
      if (format() == OutputFormat.JSON) {
        out().line(JsonText.of(ListValidatorsResponse.newBuilder().addAllValidators(all).build()));
        return;
      }
      var table = new TextTable("name", "prefix", "plugin");
      all.forEach(each ->
          table.row(
              each.getName(), ShownText.of(each.getPrefix().toStringUtf8()), each.getPlugin()));
      table.print(out());
    }
  }

  @Command(name = "check", description = "List the stored values that a validator rejects")
  static final class CheckStored extends Named {
    private static final int PAGE_PAIRS = 256;
    private static final int PAGE_BYTES = 256 << 10;

    @Override
    public void run() {
      refuse(OutputFormat.FIELDS, OutputFormat.PROTOBUF, OutputFormat.TABLE);
      var validator =
          client().validators().list().stream()
              .filter(each -> each.getName().equals(name))
              .findFirst()
              .orElseThrow(() ->
                  new CommandFailure(
                      ExitCode.ERROR,
                      "there is no validator " + name + ": see concord validator list"));
      var range = PrefixRange.of(validator.getPrefix());
      var page = new ArrayList<KeyValue>();
      long bytes = 0;
      long all = 0;
      long invalid = 0;
      for (var pair : client().kv().scan(range.key(), range.end())) {
        if (page.size() == PAGE_PAIRS || bytes + pair.getSerializedSize() > PAGE_BYTES) {
          invalid += print(page);
          page.clear();
          bytes = 0;
        }
        page.add(pair);
        bytes += pair.getSerializedSize();
        all++;
      }
      invalid += print(page);
      if (invalid > 0) {
        throw new CommandFailure(ExitCode.ERROR, invalid + " of " + all + " values are invalid");
      } else if (format() != OutputFormat.JSON) {
        out().line("All " + all + " values are valid");
      }
    }

    private int print(List<KeyValue> page) {
      var invalid = client().validators().check(name, page);
      for (var each : invalid) {
        out()
            .line(
                format() == OutputFormat.JSON
                    ? JsonText.of(each)
                    : ShownText.of(each.getKey().toStringUtf8() + ": " + each.getReason()));
      }
      out().flush();
      return invalid.size();
    }
  }
}
