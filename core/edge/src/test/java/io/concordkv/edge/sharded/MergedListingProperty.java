package io.concordkv.edge.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.KeyRow;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ListKeysResponse;
import io.concordkv.testkit.Gen;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Compares the listing of several shards with that of one shard with all keys.
final class MergedListingProperty {
  private static final ByteString SLASH = ByteString.copyFromUtf8("/");

  private int rounds;

  /// A model of a shard.
  private static final class Shard {
    private final List<String> keys = new ArrayList<>();
    private final Map<List<Boolean>, Map<String, Integer>> listings = new HashMap<>();

    private Map<String, Integer> rows(boolean flat, boolean foldersOnly) {
      var rows = new TreeMap<String, Integer>();
      for (var key : keys) {
        int slash = flat ? -1 : key.indexOf('/');
        if (slash >= 0) {
          rows.merge(key.substring(0, slash + 1), 1, Integer::sum);
        } else if (!foldersOnly) {
          rows.put(key, 0);
        }
      }
      return rows;
    }

    /// @param mostRows long names end a page early
    ListKeysResponse list(ListKeysRequest request, int mostRows) {
      var rows =
          listings.computeIfAbsent(
              List.of(request.getSeparator().isEmpty(), request.getFoldersOnly()),
              kind -> rows(kind.getFirst(), kind.getLast()));
      var names = List.copyOf(rows.keySet());
      int found = Collections.binarySearch(names, request.getStart().toStringUtf8());
      int from =
          (int) Math.min(names.size(), (found < 0 ? -1 - found : found) + request.getOffset());
      int limit = Math.min(mostRows, request.getLimit() == 0 ? 1000 : request.getLimit());
      var page =
          ListKeysResponse.newBuilder()
              .setPosition(from)
              .setRowCount(names.size())
              .setFolderCount(rows.values().stream().filter(count -> count > 0).count())
              .setKeyCount(keys.size());
      for (var name : names.subList(from, Math.min(names.size(), from + limit))) {
        page.addRows(
            KeyRow.newBuilder()
                .setName(ByteString.copyFromUtf8(name))
                .setKeyCount(rows.getOrDefault(name, 0)));
      }
      return page.build();
    }
  }

  private static List<Shard> distribute(List<String> keys, int count, IntUnaryOperator owner) {
    var shards = IntStream.range(0, count).mapToObj(_ -> new Shard()).toList();
    for (int at = 0; at < keys.size(); at++) {
      shards.get(owner.applyAsInt(at)).keys.add(keys.get(at));
    }
    return shards;
  }

  private ListKeysResponse merged(List<Shard> shards, ListKeysRequest request, int mostRows) {
    rounds = 0;
    MergedListing.Shards calls =
        (ids, each) -> {
          rounds++;
          return ids.stream().map(id -> shards.get(id.intValue()).list(each, mostRows)).toList();
        };
    try {
      var ids = LongStream.range(0, shards.size()).boxed().toList();
      return new MergedListing(calls, ids, request).read().toBuilder().clearHeader().build();
    } catch (StatusException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void each_page_is_that_of_one_shard_with_all_keys() {
    Gen.check(12, this::compare);
  }

  private void compare(Gen gen) {
    var keys =
        IntStream.range(0, gen.oneOf(0, 30, 2000, 2000))
            .mapToObj(i -> gen.flag() ? gen.below(300) + "/" + i : gen.below(300) + "-" + i)
            .sorted()
            .toList();
    int count = gen.between(2, 9);
    var owner =
        gen.<IntUnaryOperator>oneOf(
            _ -> gen.below(count),
            at -> at * count / keys.size(),
            at -> gen.oneIn(10) ? gen.below(count) : at / 300 % 2);
    var shards = distribute(keys, count, owner);
    var whole = distribute(keys, 1, _ -> 0).getFirst();
    for (int i = 0; i < 8; i++) {
      var request =
          ListKeysRequest.newBuilder()
              .setSeparator(gen.flag() ? SLASH : ByteString.EMPTY)
              .setStart(ByteString.copyFromUtf8(gen.flag() ? "" : String.valueOf(gen.below(300))))
              .setOffset(gen.flag() ? gen.below(20) : gen.below(2100))
              .setLimit(gen.oneOf(0, 1, 100))
              .setFoldersOnly(gen.oneIn(8))
              .build();
      assertThat(merged(shards, request, gen.oneOf(40, 1000)))
          .as("%s", request)
          .isEqualTo(whole.list(request, 1000));
    }
  }

  @Test
  void a_jump_takes_few_requests_and_too_many_folders_make_the_listing_flat() {
    int size = MergedListing.MAX_FOLDERS + 1;
    var keys = IntStream.range(0, size).mapToObj(i -> 100_000 + i + "/k").toList();
    var gen = new Gen(1);
    for (var owner : List.<IntUnaryOperator>of(_ -> gen.below(8), at -> at * 8 / size)) {
      var request = ListKeysRequest.newBuilder().setSeparator(SLASH).setOffset(41_234).setLimit(1);

      var page = merged(distribute(keys, 8, owner), request.build(), 1000);

      assertThat(page.getFlat()).isTrue();
      assertThat(page.getRows(0).getName().toStringUtf8()).isEqualTo("141234/k");
      assertThat(rounds).isLessThan(25);
    }
  }
}
