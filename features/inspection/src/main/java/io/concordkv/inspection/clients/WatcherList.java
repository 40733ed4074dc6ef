package io.concordkv.inspection.clients;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.ListWatchersRequest;
import io.concordkv.proto.v1.ListWatchersResponse;
import io.concordkv.proto.v1.WatcherGroup;
import io.concordkv.proto.v1.WatcherState;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Builds the response of `ListWatchers`: from the watches of one member, or from the responses of
/// all.
final class WatcherList {
  private static final Comparator<ByteString> KEYS = ByteString.unsignedLexicographicalComparator();

  private static final Comparator<WatcherGroup> GROUPS =
      Comparator.comparingLong(WatcherGroup::getLagging)
          .thenComparingLong(WatcherGroup::getWatchers)
          .reversed()
          .thenComparing(group -> group.getClient().getAddress())
          .thenComparing(WatcherGroup::getKey, KEYS)
          .thenComparing(WatcherGroup::getRangeEnd, KEYS);

  private final ListWatchersRequest request;
  private final TextFilter filter;
  private final FirstRows<WatcherState> rows;
  private final Map<List<Object>, WatcherGroup.Builder> groups = new HashMap<>();
  private long total;
  private long lagging;
  private boolean more;

  WatcherList(ListWatchersRequest request) {
    this.request = request;
    filter = new TextFilter(request.getContains());
    var after = request.hasAfter() ? request.getAfter() : null;
    rows = new FirstRows<>(order(request.getOrder()), after, request.getLimit());
  }

  private static Comparator<WatcherState> order(ListWatchersRequest.Order order) {
    Comparator<WatcherState> first =
        switch (order) {
          case LAG, UNRECOGNIZED ->
              Comparator.comparingLong(WatcherState::getRevisionsBehind).reversed();
          case EVENTS -> Comparator.comparingLong(WatcherState::getEventsSent).reversed();
          case AGE -> (_, _) -> 0;
          case KEY -> Comparator.comparing(WatcherState::getKey, KEYS);
        };
    return first
        .thenComparingLong(WatcherState::getStartedUnixMillis)
        .thenComparing(WatcherState::getId);
  }

  /// Adds a watch of this member, if it matches the filters.
  void add(WatcherState watch) {
    if (!matches(watch)) {
      return;
    }
    int lags = watch.getRevisionsBehind() > 0 ? 1 : 0;
    total++;
    lagging += lags;
    var group = WatcherGroup.newBuilder();
    switch (request.getGroupBy()) {
      case CLIENT -> group.setClient(watch.getClient());
      case RANGE -> group.setKey(watch.getKey()).setRangeEnd(watch.getRangeEnd());
      case NONE, UNRECOGNIZED -> {
        rows.add(watch);
        return;
      }
    }
    add(
        group
            .setWatchers(1)
            .setLagging(lags)
            .setEventsSent(watch.getEventsSent())
            .setRevisionsBehind(watch.getRevisionsBehind()));
  }

  private boolean matches(WatcherState watch) {
    return (!request.getOnlyLagging() || watch.getRevisionsBehind() > 0)
        && (request.getAddress().isEmpty()
            || request.getAddress().equals(watch.getClient().getAddress()))
        && (request.getKey().isEmpty()
            || (request.getKey().equals(watch.getKey())
                && request.getRangeEnd().equals(watch.getRangeEnd())))
        && (filter.matches(watch.getClient()) || filter.matches(watch.getKey().toStringUtf8()));
  }

  private void add(WatcherGroup.Builder part) {
    groups.merge(
        List.of(part.getClient().getAddress(), part.getKey(), part.getRangeEnd()),
        part,
        (sum, next) ->
            sum.setWatchers(sum.getWatchers() + next.getWatchers())
                .setLagging(sum.getLagging() + next.getLagging())
                .setEventsSent(sum.getEventsSent() + next.getEventsSent())
                .setRevisionsBehind(Math.max(sum.getRevisionsBehind(), next.getRevisionsBehind())));
  }

  /// Adds the response of a member to the same request.
  void add(ListWatchersResponse member) {
    member.getWatchersList().forEach(rows::add);
    member.getGroupsList().forEach(group -> add(group.toBuilder()));
    total += member.getTotal();
    lagging += member.getLagging();
    more |= member.getMore();
  }

  int groups() {
    return groups.size();
  }

  ListWatchersResponse.Builder answer() {
    var first = new FirstRows<>(GROUPS, null, request.getLimit());
    groups.values().forEach(group -> first.add(group.build()));
    return ListWatchersResponse.newBuilder()
        .addAllWatchers(rows.rows())
        .addAllGroups(first.rows())
        .setMore(more || rows.more() || first.more())
        .setTotal(total)
        .setLagging(lagging);
  }
}
