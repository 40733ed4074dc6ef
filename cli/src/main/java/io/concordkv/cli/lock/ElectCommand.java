package io.concordkv.cli.lock;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.coordination.Elections;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Takes part in an election until a signal, or prints its leaders.
@Command(
    name = "elect",
    description = {
      "Campaign in an election, and hold the leadership until Ctrl-C.",
      "With --listen: print the leader and each change."
    })
public final class ElectCommand extends ClientCommand {
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(60);

  @Parameters(arity = "0..*", paramLabel = "name [value]")
  private List<String> arguments = List.of();

  @Option(
      names = {"-l", "--listen"},
      description = "observe the leaders without campaigning")
  private boolean listen;

  @Override
  public void run() throws InterruptedException, ExecutionException {
    refuseTable();
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw badArguments(
          "elect takes one election name argument and an optional proposal argument");
    }
    if (listen && arguments.size() == 2) {
      throw badArguments("proposal given but -l is set");
    }
    if (!listen && arguments.size() == 1) {
      throw badArguments("no proposal argument but -l not set");
    }
    var elections = new Elections(client());
    try (var end = SignalledEnd.begin()) {
      if (listen) {
        observe(elections, end);
      } else {
        campaign(elections, end);
      }
    }
  }

  private void observe(Elections elections, SignalledEnd end) {
    end.exitWith(ExitCode.OK.number());
    try (var observer = elections.observe(arguments.getFirst())) {
      while (true) {
        var leader = observer.next();
        printer()
            .range(
                RangeResponse.newBuilder()
                    .setHeader(leader.getHeader())
                    .addKvs(leader.getKv())
                    .build());
      }
    } catch (InterruptedException signal) {
      // The user ends the observation.
    }
  }

  private void campaign(Elections elections, SignalledEnd end)
      throws InterruptedException, ExecutionException {
    var value = ByteText.encode(arguments.get(1));
    try (var leadership = elections.campaign(arguments.getFirst(), value, TIME_TO_LIVE)) {
      var key = ByteString.copyFromUtf8(leadership.key());
      printer().range(client().kv().range(RangeRequest.newBuilder().setKey(key).build()));
      end.exitWith(ExitCode.OK.number());
      var reason = leadership.lost().get();
      throw new CommandFailure(
          ExitCode.ERROR,
          "elect: session expired: the leadership is lost (" + reason.getMessage() + ")");
    } catch (InterruptedException signal) {
      if (end.exit() != ExitCode.OK.number()) {
        throw signal;
      }
    }
  }
}
