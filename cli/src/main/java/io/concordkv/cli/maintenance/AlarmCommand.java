package io.concordkv.cli.maintenance;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.AnswerPrinter;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.MaintenanceClient;
import io.concordkv.proto.etcdserverpb.AlarmResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Lists and removes alarms, which forbid writes.
@Command(
    name = "alarm",
    description = "List or remove alarms, such as that of a full disk",
    subcommands = {AlarmCommand.ListAll.class, AlarmCommand.Disarm.class})
public final class AlarmCommand {
  abstract static class AlarmAction extends ClientCommand {
    @Parameters(arity = "0..*", hidden = true)
    private List<String> arguments = List.of();

    MaintenanceClient maintenance() {
      return session().client(ClusterRootLogin.ifNeeded(options().client(session()))).maintenance();
    }

    void checkArguments(String otherwise) {
      refuse(OutputFormat.TABLE);
      if (!arguments.isEmpty()) {
        throw badArguments(otherwise);
      }
    }

    void print(AlarmResponse answer) {
      var printer = new AnswerPrinter(out(), format(), options().hex());
      printer.print(answer, () -> simple(answer), () -> fields(printer, answer));
    }

    private void simple(AlarmResponse answer) {
      for (var alarm : answer.getAlarmsList()) {
        out()
            .line(
                "memberID:%s  alarm:%s"
                    .formatted(Long.toUnsignedString(alarm.getMemberID()), alarm.getAlarm()));
      }
    }

    private void fields(AnswerPrinter printer, AlarmResponse answer) {
      var fields = printer.fields(answer.getHeader());
      for (var alarm : answer.getAlarmsList()) {
        fields.unsigned("MemberID", alarm.getMemberID()).raw("AlarmType", alarm.getAlarm());
        out().line("");
      }
    }
  }

  @Command(name = "list", description = "List all alarms")
  static final class ListAll extends AlarmAction {
    @Override
    public void run() {
      checkArguments("alarm list command accepts no arguments");
      print(maintenance().alarms());
    }
  }

  @Command(
      name = "disarm",
      description = "Remove all alarms; free space first: compact, then defrag")
  static final class Disarm extends AlarmAction {
    @Override
    public void run() {
      checkArguments("alarm disarm command accepts no arguments");
      var maintenance = maintenance();
      var active = maintenance.alarms();
      var disarmed = AlarmResponse.newBuilder().setHeader(active.getHeader());
      for (var alarm : active.getAlarmsList()) {
        disarmed.addAllAlarms(maintenance.disarm(alarm).getAlarmsList());
      }
      print(disarmed.build());
    }
  }
}
