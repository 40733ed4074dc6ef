package io.concordkv.cli.members;

import io.concordkv.cli.print.GoText;
import io.concordkv.cli.print.ShownText;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.Member;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Selects and removes the members with the last names.
///
/// @param progress as in [PlannedRemoval]
public record ClusterShrink(ConcordClient client, Consumer<String> progress) {
  private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration PAUSE = Duration.ofMillis(300);

  /// Refusals that end some seconds after an election or another change.
  private static final Set<String> PASSING = Set.of("UNHEALTHY", "MEMBERS_CHANGING");

  /// The members after the first `count`. Those without a name come last, since they have not
  /// started.
  public List<Member> surplus(int count) {
    return client.cluster().members(true).getMembersList().stream()
        .sorted(
            Comparator.comparing((Member each) -> each.getName().isEmpty())
                .thenComparing(each -> sortKey(each.getName())))
        .skip(count)
        .toList();
  }

  /// Orders `n9` before `n10`.
  private static String sortKey(String name) {
    return NUMBER
        .matcher(name)
        .replaceAll(digits -> "0".repeat(18 - digits.group().length()) + digits.group());
  }

  public void remove(Member member) throws InterruptedException {
    var removal = new PlannedRemoval(client, progress);
    long start = System.nanoTime();
    while (true) {
      try {
        var _ = removal.remove(member.getID());
        return;
      } catch (ClientException failure) {
        var error = failure instanceof ClientException.Rejected it ? it.errorName() : "";
        if (error.equals("MEMBER_NOT_FOUND")) {
          return;
        }
        boolean passes =
            PASSING.contains(error) || failure instanceof ClientException.OutcomeUnknown;
        if (!passes || System.nanoTime() - start > PATIENCE.toNanos()) {
          throw failure;
        }
        Thread.sleep(PAUSE);
      }
    }
  }

  public static String name(Member member) {
    return member.getName().isEmpty()
        ? GoText.hexId(member.getID())
        : ShownText.of(member.getName());
  }
}
