package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.EtcdModel;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;

/// A store and the model of etcd, which get the same mutations.
final class ModelledStore {
  static final Span ALL = Span.prefix(Bytes.EMPTY);

  final MapEngine engine = new MapEngine();
  final MvccStore store = MvccStore.open(engine, MvccOptions.DEFAULT);
  final EtcdModel model = new EtcdModel();

  static Operation.Put put(Bytes key, Bytes value, long lease) {
    return new Operation.Put(key, value, lease, false, false, false);
  }

  static Operation.GuardedCommit commit(List<? extends Operation> operations) {
    return new Operation.GuardedCommit(List.of(), List.copyOf(operations), List.of());
  }

  /// Applies `mutations` in one batch, and compares their outcomes.
  void apply(Mutation... mutations) {
    var all = List.of(mutations);
    var loaded =
        switch (store.prepare(all)) {
          case MvccStore.Prepared.Ready(var ready) -> ready;
          case MvccStore.Prepared.ToLoad(var load) -> load.get();
        };
    var batch = new WriteBatch();
    var outcomes = store.apply(all, loaded, batch).outcomes();
    engine.write(batch);
    assertThat(outcomes).isEqualTo(all.stream().map(model::apply).toList());
  }

  /// The same data without cached pairs.
  MvccStore reopened() {
    return MvccStore.open(engine, MvccOptions.DEFAULT);
  }

  /// Compares the result of `query` in `actual` with that of the model.
  void assertRange(MvccStore actual, RangeQuery query) {
    var expected = (Outcome.Done) model.apply(commit(List.of(new Operation.Range(query))));
    var read = actual.range(query);
    assertThat(read.run()).isEqualTo(((Result.Committed) expected.result()).results().getFirst());
    actual.fillCache(read);
  }
}
