package io.concordkv.node.join;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiFunction;

/// One attempt of `concord cluster init`.
///
/// 1. It surveys the given URLs, and those in the settings of each process that responds.
/// 2. It surveys the processes again. With the same ids, all were empty at one moment.
/// 3. It sends the founding to each. A process that misses it gets it from another founder.
public final class ClusterFounding {
  /// The result of an attempt.
  public sealed interface Outcome {
    /// The founding was sent.
    record Sent(List<String> names) implements Outcome {}

    /// A process has data, or has met a cluster.
    ///
    /// @param serves whether a member knows a leader
    record Exists(boolean serves, String state) implements Outcome {}

    /// Nothing was changed. A later attempt may succeed.
    record Incomplete(String reason) implements Outcome {}

    /// Nothing was changed. The settings are wrong.
    record Invalid(String reason) implements Outcome {}
  }

  private final BiFunction<String, JoinMessage, List<JoinMessage>> calls;
  private final TreeMap<Long, JoinCandidate> candidates = new TreeMap<>();
  private final List<JoinMessage.Pending> members = new ArrayList<>();
  private final List<String> silent = new ArrayList<>();

  /// Whether a URL may stand for a number of members that is unknown.
  private boolean grouped;

  private ClusterFounding(BiFunction<String, JoinMessage, List<JoinMessage>> calls) {
    this.calls = calls;
  }

  /// @param expected the number of members, or 0 for one member for each URL
  /// @param calls blocks, and returns the responses from all addresses of a URL
  public static Outcome attempt(
      List<String> urls, int expected, BiFunction<String, JoinMessage, List<JoinMessage>> calls) {
    var founding = new ClusterFounding(calls);
    founding.survey(urls);
    return founding.decide(expected);
  }

  private void survey(List<String> given) {
    var urls = new ArrayList<>(new LinkedHashSet<>(given));
    for (int i = 0; i < urls.size(); i++) {
      var url = urls.get(i);
      var responses = calls.apply(url, new JoinMessage.Survey());
      if (responses.isEmpty()) {
        silent.add(url);
      }
      for (var response : responses) {
        if (response instanceof JoinMessage.Empty(var candidate)) {
          candidates.put(candidate.id(), candidate);
          grouped |= !places(candidate.peerUrls()).contains(NetworkUrl.placeOf(url));
          candidate.joinUrls().stream().filter(each -> !urls.contains(each)).forEach(urls::add);
        } else if (response instanceof JoinMessage.Pending pending) {
          members.add(pending);
        } else {
          silent.add(url);
        }
      }
    }
  }

  private Outcome decide(int expected) {
    var founders = List.copyOf(candidates.values());
    var names = founders.stream().map(JoinCandidate::name).sorted().toList();
    var places = founders.stream().flatMap(each -> places(each.peerUrls()).stream()).toList();
    if (!members.isEmpty()) {
      var best =
          members.stream()
              .max(Comparator.comparingInt(each -> each.leaderUrls().size()))
              .orElseThrow();
      return new Outcome.Exists(!best.leaderUrls().isEmpty(), best.reason());
    } else if (!silent.isEmpty()) {
      return new Outcome.Incomplete("no response from " + String.join(", ", silent));
    } else if (grouped && expected == 0) {
      return new Outcome.Invalid(
          "a URL of --join is not the peer URL of one member. Give the number of members with --members");
    } else if (hasDuplicates(names) || hasDuplicates(places)) {
      // A process that has restarted between two calls has responded twice.
      return new Outcome.Incomplete(
          "each member needs its own name and peer URL, but they are " + names + " at " + places);
    } else if (expected != 0 && founders.size() != expected) {
      return new Outcome.Incomplete(
          "%d members are expected, but these respond: %s".formatted(expected, names));
    }
    for (var founder : founders) {
      var url = founder.peerUrls().getFirst();
      if (!calls.apply(url, new JoinMessage.Survey()).contains(new JoinMessage.Empty(founder))) {
        return new Outcome.Incomplete(
            founder.name() + " has restarted, or does not respond at its advertised URL " + url);
      }
    }
    var voters =
        founders.stream()
            .map(each -> Member.unstarted(each.id(), each.peerUrls(), MemberType.VOTER))
            .toList();
    for (var founder : founders) {
      var _ = calls.apply(founder.peerUrls().getFirst(), new JoinMessage.Found(voters));
    }
    return new Outcome.Sent(names);
  }

  private static boolean hasDuplicates(List<String> all) {
    return all.stream().distinct().count() < all.size();
  }

  static List<String> places(List<String> urls) {
    return urls.stream().map(NetworkUrl::placeOf).sorted().distinct().toList();
  }
}
