package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Compares the generated operations with the original ones, in a sorted map.
final class RevisionWritesProperty {
  private static final Bytes UNBOUNDED = Bytes.wrap(new byte[1]);

  @Test
  void the_operations_cause_the_same_events_and_are_no_more_than_the_original_ones() {
    RareCases.check(
        200,
        (gen, cases) -> {
          var store = new TreeMap<Bytes, Long>();
          for (int round = 0; round < 20; round++) {
            gen.list(20, RevisionWritesProperty::key).forEach(key -> store.putIfAbsent(key, 1L));
            var copy = new TreeMap<>(store);
            var original = new ArrayList<Operation>();
            for (var operation : gen.list(10, RevisionWritesProperty::operation)) {
              if (mayFollow(original, operation)) {
                original.add(operation);
              }
            }
            var events = apply(original, store);

            var generated = compact(events, copy);

            assertThat(apply(generated, copy)).isEqualTo(events);
            assertThat(generated).hasSizeLessThanOrEqualTo(original.size());
            for (int i = 0; i < generated.size(); i++) {
              assertThat(mayFollow(generated.subList(0, i), generated.get(i)))
                  .as("%s", generated)
                  .isTrue();
            }
            long keys = events.stream().map(event -> event.getKv().getKey()).distinct().count();
            cases.cover("a key has several events", keys < events.size());
          }
        });
  }

  private static List<Operation> compact(List<Event> events, Map<Bytes, Long> copy) {
    RevisionWrites.Reads reads =
        (request, _) -> {
          var span =
              new Span(
                  Bytes.wrap(request.getKey().toByteArray()),
                  Bytes.wrap(request.getRangeEnd().toByteArray()));
          return RangeResponse.newBuilder()
              .setCount(copy.keySet().stream().filter(span::contains).count())
              .build();
        };
    try {
      return ShadowCommand.operations(
          RevisionWrites.compact(new RevisionQueue.Change(2, events, 0), reads, _ -> false, false));
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static Bytes key(Gen gen) {
    return Bytes.of((char) ('a' + gen.below(20)) + (gen.oneIn(4) ? "\0" : ""));
  }

  private static Operation operation(Gen gen) {
    return gen.flag()
        ? new Operation.Put(key(gen), Bytes.EMPTY, 0, false, false, false)
        : new Operation.DeleteRange(
            new Span(key(gen), gen.oneOf(Bytes.EMPTY, UNBOUNDED, key(gen), key(gen), key(gen))),
            false);
  }

  /// etcd's rule for duplicate keys, if each operation has its own nested transaction.
  private static boolean mayFollow(List<Operation> earlier, Operation next) {
    return !(next instanceof Operation.Put put)
        || earlier.stream()
            .noneMatch(each ->
                each.equals(put)
                    || (each instanceof Operation.DeleteRange(var span, _)
                        && span.upper() != null
                        && span.contains(put.key())));
  }

  private static List<Event> apply(List<Operation> operations, Map<Bytes, Long> versions) {
    var events = new ArrayList<Event>();
    for (var operation : operations) {
      if (operation instanceof Operation.Put put) {
        events.add(event(put.key(), versions.merge(put.key(), 1L, Long::sum)));
      } else if (operation instanceof Operation.DeleteRange(var span, _)) {
        versions.keySet().stream().filter(span::contains).forEach(key -> events.add(event(key, 0)));
        versions.keySet().removeIf(span::contains);
      }
    }
    return events;
  }

  private static Event event(Bytes key, long version) {
    return Event.newBuilder()
        .setType(version == 0 ? Event.EventType.DELETE : Event.EventType.PUT)
        .setKv(
            KeyValue.newBuilder()
                .setKey(ByteString.copyFrom(key.toByteBuffer()))
                .setVersion(version))
        .build();
  }
}
