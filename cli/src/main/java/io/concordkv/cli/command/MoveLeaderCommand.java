package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.NumberArguments;
import io.concordkv.client.Endpoint;
import io.concordkv.client.MaintenanceClient;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(name = "move-leader", description = "Transfer the leadership to another member")
final class MoveLeaderCommand extends ClientCommand {
  @Parameters(arity = "0..*", paramLabel = "hex id", description = "ID of the new leader")
  private List<String> arguments = List.of();

  private record Leader(Endpoint endpoint, long id) {}

  @Override
  public void run() throws InterruptedException, ExecutionException {
    if (arguments.size() != 1) {
      throw badArguments("move-leader command needs 1 argument");
    }
    var target = NumberArguments.memberId(arguments.getFirst());
    var maintenance = client().maintenance();
    var leader =
        leader(maintenance)
            .get()
            .orElseThrow(() ->
                new CommandFailure(
                    ExitCode.BAD_ARGUMENTS,
                    "no leader endpoint given at "
                        + maintenance.endpoints()
                        + "; try: concord status --cluster"));
    maintenance.moveLeader(leader.endpoint(), target);
    out()
        .line(
            "Leadership transferred from %s to %s"
                .formatted(GoText.hexId(leader.id()), GoText.hexId(target)));
  }

  /// Queries all members concurrently and returns the first leader, so a silent member causes no
  /// delay. Fails if no member is the leader and at least one did not respond.
  private static CompletableFuture<Optional<Leader>> leader(MaintenanceClient maintenance) {
    var leader = new CompletableFuture<Optional<Leader>>();
    var answers =
        maintenance.endpoints().stream()
            .map(endpoint ->
                maintenance
                    .statusAsync(endpoint)
                    .thenAccept(status -> {
                      if (leads(status)) {
                        leader.complete(Optional.of(new Leader(endpoint, status.getLeader())));
                      }
                    }))
            .toArray(CompletableFuture[]::new);
    var _ =
        CompletableFuture.allOf(answers)
            .whenComplete((_, failure) -> {
              if (failure == null) {
                leader.complete(Optional.empty());
              } else {
                leader.completeExceptionally(failure);
              }
            });
    return leader;
  }

  private static boolean leads(StatusResponse status) {
    return status.getLeader() != 0 && status.getLeader() == status.getHeader().getMemberId();
  }
}
