package io.concordkv.cli.maintenance;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.client.Endpoint;
import io.concordkv.client.MaintenanceClient;
import io.concordkv.client.SnapshotOption;
import io.concordkv.client.SnapshotStream;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.restoration.OmissionWarnings;
import io.concordkv.node.shard.OmittedData;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Saves the state of a member.
@Command(
    name = "snapshot",
    description = "Save the state of a member; verify or restore a saved snapshot",
    subcommands = SnapshotCommand.Save.class)
public final class SnapshotCommand implements Runnable {
  @Override
  public void run() {
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS,
        "missing subcommand: snapshot save, status, verify or restore FILE");
  }

  @Command(
      name = "save",
      description = {
        "Save one keyspace, with all acknowledged writes, from the member at the endpoint to a local file.",
        "In a cluster with several keyspaces, select one with --keyspace, or use `concord backup save`."
      })
  static final class Save extends ClientCommand {
    @Parameters(arity = "0..*", paramLabel = "FILE|NAME")
    private List<String> arguments = List.of();

    @Option(
        names = "--at-member",
        description = "write the directory snapshots/NAME on the disk of the member instead")
    private boolean atMember;

    @Option(
        names = "--consistency",
        paramLabel = "l|s",
        description = "l: linearizable; s: needs no quorum, but may lack acknowledged writes")
    private String consistency = "l";

    @Option(
        names = "--plain",
        description = "write a plaintext file, although the member encrypts its data")
    private boolean plain;

    @Option(
        names = "--base",
        paramLabel = "NAME",
        description = "with --at-member: an earlier snapshot; store only files that it lacks")
    private String base = "";

    @Override
    public void run() throws IOException, InterruptedException {
      refuse(OutputFormat.TABLE, OutputFormat.PROTOBUF);
      if (arguments.size() != 1 || arguments.getFirst().isEmpty()) {
        throw badArguments("snapshot save expects one argument <filename>");
      } else if (!base.isEmpty() && !atMember) {
        throw badArguments("--base is for a directory on the disk of the member: add --at-member");
      } else if (!List.of("l", "s").contains(consistency)) {
        throw badArguments("--consistency must be l or s");
      } else if (atMember && consistency.equals("s")) {
        throw badArguments("--consistency=s is for a local file: remove --at-member");
      } else if (atMember && plain) {
        throw badArguments("--plain is for a local file: remove --at-member");
      }
      var maintenance =
          session().client(ClusterRootLogin.ifNeeded(options().client(session()))).maintenance();
      if (maintenance.endpoints().size() != 1) {
        throw badArguments(
            "snapshot save needs one endpoint, that of the member to save, not "
                + maintenance.endpoints().size());
      }
      var endpoint = maintenance.endpoints().getFirst();
      var name = arguments.getFirst();
      if (atMember) {
        saveAtMember(maintenance, endpoint, name);
      } else {
        download(maintenance, endpoint, name);
      }
    }

    private void saveAtMember(MaintenanceClient maintenance, Endpoint endpoint, String name) {
      var saved = maintenance.saveSnapshot(endpoint, name, base);
      out()
          .line(
              format() == OutputFormat.JSON
                  ? JsonText.of(saved)
                  : "Snapshot saved at %s, up to log entry %d: %d files, %d of them new"
                      .formatted(
                          saved.getDirectory(),
                          saved.getAppliedIndex(),
                          saved.getTables(),
                          saved.getNewTables()));
      warn(new OmittedData(saved.getOmittedKeyspacesList(), List.of(), List.of()));
    }

    private void download(MaintenanceClient maintenance, Endpoint endpoint, String name)
        throws IOException, InterruptedException {
      var file = Path.of(name);
      if (Files.isDirectory(file)) {
        throw badArguments(ShownText.of(name) + " is a directory; name a file in it");
      }
      var bar = new ProgressBar(session().err(), "bytes");
      var accepted = EnumSet.noneOf(SnapshotOption.class);
      if (consistency.equals("s")) {
        accepted.add(SnapshotOption.SERIALIZABLE);
      }
      if (plain) {
        accepted.add(SnapshotOption.PLAINTEXT);
      }
      try (var stream = maintenance.snapshot(endpoint, accepted)) {
        if (options().limitsCommands(session().environment())) {
          endAfter(stream, options().client(session()).callTimeout());
        }
        SnapshotFile.write(stream, file, bar);
        out().line("Snapshot saved at " + ShownText.of(name));
        if (!stream.version().isEmpty()) {
          out().line("Server version " + ShownText.of(stream.version()));
        }
        warn(SnapshotFile.omitted(file));
      } catch (FileSystemException e) {
        throw new CommandFailure(
            ExitCode.IO,
            "cannot write " + ShownText.of(String.valueOf(e.getFile())) + ": " + reason(e));
      } catch (IOException e) {
        throw new CommandFailure(
            ExitCode.IO, "cannot write " + ShownText.of(name) + ": " + e.getMessage());
      }
    }

    /// The most common reasons have a class instead of a text.
    private static String reason(FileSystemException failure) {
      return switch (failure) {
        case AccessDeniedException _ -> "permission denied";
        case NoSuchFileException _ -> "there is no such directory";
        case DirectoryNotEmptyException _ -> "it is a directory";
        case FileAlreadyExistsException _ -> "another program is writing it";
        default -> Objects.toString(failure.getReason(), failure.toString());
      };
    }

    private void warn(OmittedData omitted) {
      OmissionWarnings.print(omitted.warnings(), session().err());
    }

    private static void endAfter(SnapshotStream stream, Duration limit) {
      CompletableFuture.delayedExecutor(limit.toNanos(), TimeUnit.NANOSECONDS)
          .execute(stream::close);
    }
  }
}
