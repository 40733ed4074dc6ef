package io.concordkv.cli.members;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.ShownText;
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

  /// The members with the names after the first `count`.
  ///
  /// Fails if there are any, and a member has no name yet: it may be one that has to stay.
  public List<Member> surplus(int count) {
    var members = client.cluster().members(true).getMembersList();
    if (members.size() <= count) {
      return List.of();
    }
    for (var member : members) {
      if (member.getName().isEmpty()) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "the member %1$s has not started, so its name is unknown. Wait for it, or run: concord member remove %1$s"
                .formatted(name(member)));
      }
    }
    var sorted =
        members.stream().sorted(Comparator.comparing(each -> sortKey(each.getName()))).toList();
    // A member and its successor may have one name.
    var kept = sorted.stream().map(Member::getName).distinct().limit(count).toList();
    return sorted.stream().filter(each -> !kept.contains(each.getName())).toList();
  }

  /// Orders `n9` before `n10`.
  private static String sortKey(String name) {
    return NUMBER
        .matcher(name)
        .replaceAll(digits -> "0".repeat(18 - digits.group().length()) + digits.group());
  }

  /// Removes one of the `surplus` members, and returns it.
  public Member removeOne(List<Member> surplus) throws InterruptedException {
    var removal = new PlannedRemoval(client, progress);
    var contact = new ClusterContact(PATIENCE, progress);
    long start = System.nanoTime();
    while (true) {
      // A member may fail between two attempts.
      var member = surplus.size() == 1 ? surplus.getFirst() : contact.read(() -> next(surplus));
      try {
        var _ = removal.remove(member.getID());
        return member;
      } catch (ClientException failure) {
        var error = failure instanceof ClientException.Rejected it ? it.errorName() : "";
        if (error.equals("MEMBER_NOT_FOUND")) {
          return member;
        }
        boolean passes =
            PASSING.contains(error)
                || failure instanceof ClientException.OutcomeUnknown
                || failure instanceof ClientException.Unreachable;
        if (!passes || System.nanoTime() - start > PATIENCE.toNanos()) {
          throw failure;
        }
        Thread.sleep(PAUSE);
      }
    }
  }

  /// The last disconnected member, or else the last member. The cluster refuses to remove a healthy
  /// member if the others would have no quorum.
  private Member next(List<Member> surplus) {
    var disconnected = new DisconnectedMembers(client).among(surplus);
    return (disconnected.isEmpty() ? surplus : disconnected).getLast();
  }

  public static String name(Member member) {
    return member.getName().isEmpty()
        ? GoText.hexId(member.getID())
        : ShownText.of(member.getName());
  }
}
