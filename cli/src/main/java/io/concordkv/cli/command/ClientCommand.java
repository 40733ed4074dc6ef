package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.KvPrinter;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.text.InputLines;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.Member;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullUnmarked;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Base class of the commands that connect to a cluster.
public abstract class ClientCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @NullUnmarked
  protected ClientCommand() {}

  /// Runs the command. A [CommandFailure] or an exception of the client becomes a message and an
  /// exit code.
  public abstract void run() throws Exception;

  @Override
  public Integer call() throws Exception {
    run();
    session().out().flush();
    return ExitCode.OK.number();
  }

  private RootCommand root() {
    return (RootCommand) spec.root().userObject();
  }

  protected CommandSession session() {
    return root().session();
  }

  protected GlobalOptions options() {
    return root().options();
  }

  protected OutputFormat format() {
    return options().format(session().environment());
  }

  /// Whether `-w csv` is given. Only commands with rows have it; [#format] refuses it.
  protected boolean wantsCsv() {
    return options().wantsCsv(session().environment());
  }

  protected ResultOutput out() {
    return session().out();
  }

  protected ConcordClient client() {
    return session().client(options().client(session()));
  }

  /// Returns the given endpoints, or the client addresses of all members.
  protected List<Endpoint> endpoints(boolean ofCluster) {
    if (!ofCluster) {
      return options().client(session()).endpoints();
    }
    var given = options().client(session());
    return client().cluster().members(false).getMembersList().stream()
        .flatMap(member -> endpointsOf(member, given).stream())
        .toList();
  }

  /// Returns the client addresses of a member. If `given` protects its login, these are the ones
  /// with TLS. A member without one is tried with TLS all the same, so that the command reports it.
  protected static List<Endpoint> endpointsOf(Member member, ClientOptions given) {
    var all = member.getClientURLsList().stream().map(Endpoint::parse).toList();
    var safe = all.stream().filter(each -> given.protect(each).equals(each)).toList();
    return safe.isEmpty() ? all.stream().map(given::protect).toList() : safe;
  }

  protected KvPrinter printer() {
    return new KvPrinter(out(), format(), options().hex(), false, false);
  }

  /// Fails before any request if the command has no table output.
  protected void refuseTable() {
    refuse(OutputFormat.TABLE);
  }

  /// Fails before any request if the output format is one of `unsupported`.
  protected void refuse(OutputFormat... unsupported) {
    var format = format();
    if (List.of(unsupported).contains(format)) {
      throw format.unsupported();
    }
  }

  protected static CommandFailure badArguments(String message) {
    return new CommandFailure(ExitCode.BAD_ARGUMENTS, message);
  }

  /// Fails unless the user types yes.
  protected final void requireConsent(String effect) throws IOException {
    session().err().print(effect + " Type yes to continue: ");
    session().err().flush();
    var answer = new InputLines(session().in()).next();
    if (answer == null || !answer.strip().equalsIgnoreCase("yes")) {
      throw new CommandFailure(ExitCode.ERROR, "nothing was changed; --yes skips the question");
    }
  }
}
