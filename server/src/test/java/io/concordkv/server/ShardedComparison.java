package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest.SortOrder;
import io.concordkv.proto.etcdserverpb.RangeRequest.SortTarget;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Sends the same random requests to several keyspaces and to a sorted map.
record ShardedComparison(
    Gen gen, List<KVGrpc.KVBlockingStub> stores, TreeMap<String, String> model) {
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
  private static final RangeRequest EVERYTHING =
      RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build();

  ShardedComparison(Gen gen, List<KVGrpc.KVBlockingStub> stores) {
    this(
        gen,
        stores.stream().map(each -> each.withDeadlineAfter(60, TimeUnit.SECONDS)).toList(),
        new TreeMap<>());
  }

  void run(int steps) {
    for (var store : stores) {
      var _ =
          store.deleteRange(DeleteRangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build());
    }
    for (int i = 0; i < steps; i++) {
      step();
    }
  }

  private String key() {
    var tag = gen.flag() ? "{t" + gen.below(3) + "}" : "";
    return "k" + gen.below(3) + tag + gen.below(6);
  }

  /// Fails unless all stores give the same response.
  private <A> A same(Function<KVGrpc.KVBlockingStub, A> call) {
    var answers = stores.stream().map(call).toList();
    assertThat(answers).allSatisfy(answer -> assertThat(answer).isEqualTo(answers.getFirst()));
    return answers.getFirst();
  }

  private static List<KeyValue> plain(List<KeyValue> pairs) {
    return pairs.stream()
        .map(pair -> pair.toBuilder().clearModRevision().clearCreateRevision().build())
        .toList();
  }

  private void step() {
    switch (gen.below(8)) {
      case 0, 1, 2 -> {
        var key = key();
        var value = "v" + gen.below(4);
        var request =
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .setPrevKv(true)
                .build();
        var before = same(store -> plain(List.of(store.put(request).getPrevKv())));
        var known = model.put(key, value);
        assertThat(before.getFirst().getValue().toStringUtf8())
            .isEqualTo(Objects.requireNonNullElse(known, ""));
      }
      case 3 -> delete();
      default -> range();
    }
  }

  private void delete() {
    var from = key();
    var to = gen.flag() ? "" : key();
    var request =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(from))
            .setRangeEnd(ByteString.copyFromUtf8(to))
            .setPrevKv(true)
            .build();
    same(store -> {
      var answer = store.deleteRange(request);
      assertThat(answer.getDeleted()).isEqualTo(answer.getPrevKvsCount());
      return plain(answer.getPrevKvsList());
    });
    if (to.isEmpty()) {
      model.remove(from);
    } else if (from.compareTo(to) < 0) {
      model.subMap(from, to).clear();
    }
  }

  private void range() {
    var from = gen.oneIn(3) ? ALL : ByteString.copyFromUtf8(key());
    var to = gen.oneIn(3) ? ALL : ByteString.copyFromUtf8(key());
    var orders = List.of(SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND);
    var targets = List.of(SortTarget.KEY, SortTarget.VERSION, SortTarget.VALUE);
    var request =
        RangeRequest.newBuilder()
            .setKey(from)
            .setRangeEnd(gen.oneIn(4) ? ByteString.EMPTY : to)
            .setLimit(gen.flag() ? 0 : gen.between(1, 12))
            .setKeysOnly(gen.oneIn(4))
            .setCountOnly(gen.oneIn(8))
            .setSortOrder(orders.get(gen.below(3)))
            .setSortTarget(targets.get(gen.below(3)))
            .build();
    same(store -> {
      var answer = store.range(request);
      return List.of(plain(answer.getKvsList()), answer.getCount(), answer.getMore());
    });
    var whole = stores.getLast().range(EVERYTHING);
    assertThat(whole.getKvsList())
        .extracting(pair -> pair.getKey().toStringUtf8())
        .containsExactlyElementsOf(model.keySet());
    var page = EVERYTHING.toBuilder().setLimit(2).build();
    var streamed = new ArrayList<KeyValue>();
    stores
        .getLast()
        .rangeStream(EVERYTHING)
        .forEachRemaining(part -> streamed.addAll(part.getRangeResponse().getKvsList()));
    assertThat(streamed).isEqualTo(whole.getKvsList());
    assertThat(stores.get(1).range(page).getKvsCount()).isEqualTo(Math.min(2, model.size()));
  }
}
