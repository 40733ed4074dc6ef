package io.concordkv.cli.maintenance;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.AnswerPrinter;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Prepares a cluster for an older version.
@Command(
    name = "downgrade",
    description = "Check, start or cancel a downgrade of the cluster to an older version",
    subcommands = {
      DowngradeCommand.Validate.class,
      DowngradeCommand.Enable.class,
      DowngradeCommand.Cancel.class
    })
public final class DowngradeCommand {
  abstract static class DowngradeStep extends ClientCommand {
    @Parameters(arity = "0..*", hidden = true)
    private List<String> arguments = List.of();

    void send(DowngradeAction action) {
      refuse(OutputFormat.TABLE, OutputFormat.FIELDS);
      boolean versioned = action != DowngradeAction.CANCEL;
      if (versioned && (arguments.isEmpty() || arguments.getFirst().isEmpty())) {
        throw badArguments("TARGET_VERSION not provided");
      }
      if (arguments.size() > (versioned ? 1 : 0)) {
        throw badArguments("too many arguments");
      }
      var answer = client().maintenance().downgrade(action, versioned ? arguments.getFirst() : "");
      var text =
          "Downgrade %s success, cluster version %s"
              .formatted(action.name().toLowerCase(Locale.ROOT), ShownText.of(answer.getVersion()));
      new AnswerPrinter(out(), format(), false).changed(answer, answer.getHeader(), text);
    }
  }

  @Command(name = "validate", description = "Check whether a downgrade is possible: version")
  static final class Validate extends DowngradeStep {
    @Override
    public void run() {
      send(DowngradeAction.VALIDATE);
    }
  }

  @Command(name = "enable", description = "Start a downgrade: version")
  static final class Enable extends DowngradeStep {
    @Override
    public void run() {
      send(DowngradeAction.ENABLE);
    }
  }

  @Command(name = "cancel", description = "Cancel the current downgrade")
  static final class Cancel extends DowngradeStep {
    @Override
    public void run() {
      send(DowngradeAction.CANCEL);
    }
  }
}
