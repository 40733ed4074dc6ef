package io.concordkv.cli.command;

import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.NumberArguments;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "compact",
    aliases = "compaction",
    description = "Discard old versions and deleted keys before a revision")
final class CompactCommand extends ClientCommand {
  @Parameters(
      arity = "0..*",
      paramLabel = "revision",
      description = "the oldest revision that stays readable")
  private List<String> arguments = List.of();

  @Option(names = "--physical", description = "wait until the disk space is free")
  private boolean physical;

  @Override
  public void run() {
    if (arguments.size() != 1) {
      throw badArguments("compaction command needs 1 argument");
    }
    var revision = NumberArguments.signed(arguments.getFirst(), ExitCode.ERROR);
    client()
        .kv()
        .compact(
            CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical).build());
    out().line("compacted revision " + revision);
  }
}
