package io.concordkv.mvcc.store;

import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import java.util.List;

/// A range read whose pairs were all in memory.
record ResidentReading(RangeQuery query, List<KeyValue> pairs, long count, long revision)
    implements RangeRead {
  @Override
  public boolean resident() {
    return true;
  }

  @Override
  public Result.Ranged run() {
    return RangeArrangement.arrange(query, pairs, count, revision);
  }

  @Override
  public void close() {}
}
