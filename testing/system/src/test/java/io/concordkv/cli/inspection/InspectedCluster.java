package io.concordkv.cli.inspection;

import io.concordkv.cli.Eventually;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.ProcessCluster;
import io.concordkv.cli.Ran;
import io.concordkv.cli.RunningCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The cluster of [InspectionIT], for the cases of each subject.
public interface InspectedCluster {
  RunningCluster running();

  /// A client of the default keyspace at all members.
  default ConcordClient client() {
    return running().client();
  }

  /// Returns a new client at one member, which the caller closes.
  default ConcordClient clientAt(int member, String keyspace) {
    return ConcordClient.open(
        ClientOptions.of(running().cluster().endpoint(member).text())
            .withKeyspace(keyspace)
            .withCallTimeout(ProcessCluster.READY));
  }

  /// Runs `concord` at all members.
  default Ran concord(String... words) {
    var endpoints =
        IntStream.range(0, 3)
            .mapToObj(each -> running().cluster().endpoint(each).text())
            .collect(Collectors.joining(","));
    var all = new ArrayList<>(List.of("--endpoints=" + endpoints, "--command-timeout=60s"));
    all.addAll(List.of(words));
    return LocalCommand.run(all.toArray(String[]::new));
  }

  /// Repeats a call until its answer matches. On a loaded machine, a member can miss the time limit
  /// of a survey.
  static <A> A until(Supplier<A> call, Predicate<A> matches) {
    var last = new AtomicReference<A>();
    try {
      Eventually.holds(
          "the answer",
          ProcessCluster.READY,
          () -> {
            last.set(call.get());
            return matches.test(last.get());
          });
    } catch (AssertionError late) {
      throw new AssertionError("the last answer: " + last.get(), late);
    }
    return Objects.requireNonNull(last.get());
  }
}
