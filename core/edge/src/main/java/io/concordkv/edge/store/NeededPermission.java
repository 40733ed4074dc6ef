package io.concordkv.edge.store;

import com.google.protobuf.ByteString;
import io.concordkv.edge.wire.AddWrites;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.mvcc.Span;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// A permission that a request needs for keys that it names.
///
/// @param keyspace the name in the request, which is empty for the selected keyspace
/// @param lease the lease that a write attaches its key to, or 0
public record NeededPermission(String keyspace, Span span, boolean write, long lease) {
  public static NeededPermission read(String keyspace, ByteString key, ByteString end) {
    return new NeededPermission(keyspace, KvRequests.span(key, end), false, 0);
  }

  public static NeededPermission read(KeyRange range) {
    return read(range.getKeyspace(), range.getKey(), range.getRangeEnd());
  }

  private static NeededPermission write(
      String keyspace, ByteString key, ByteString end, long lease) {
    return new NeededPermission(keyspace, KvRequests.span(key, end), true, lease);
  }

  public static List<NeededPermission> of(ReadRequest request) {
    return Stream.concat(
            request.getRangesList().stream(),
            request.getValidateList().stream().map(ReadVersion::getRange))
        .map(NeededPermission::read)
        .toList();
  }

  public static List<NeededPermission> of(LockRequest request) {
    return request.getRangesList().stream()
        .map(range ->
            request.getExclusive()
                ? write(range.getKeyspace(), range.getKey(), range.getRangeEnd(), 0)
                : read(range))
        .toList();
  }

  public static List<NeededPermission> of(CommitRequest request) {
    var all = new ArrayList<NeededPermission>();
    request.getValidateList().forEach(version -> all.add(read(version.getRange())));
    for (var condition : request.getConditionsList()) {
      var compare = condition.getCompare();
      all.add(read(condition.getKeyspace(), compare.getKey(), compare.getRangeEnd()));
    }
    for (var change : request.getWritesList()) {
      var keyspace = change.getKeyspace();
      if (AddWrites.isAdd(change)) {
        var add = AddWrites.add(change);
        all.add(write(keyspace, add.getKey(), ByteString.EMPTY, add.getLease()));
        all.add(read(keyspace, add.getKey(), ByteString.EMPTY));
      } else if (change.hasPut()) {
        var put = change.getPut();
        all.add(write(keyspace, put.getKey(), ByteString.EMPTY, put.getLease()));
        if (put.getPrevKv()) {
          all.add(read(keyspace, put.getKey(), ByteString.EMPTY));
        }
      } else {
        var delete = change.getDeleteRange();
        all.add(write(keyspace, delete.getKey(), delete.getRangeEnd(), 0));
        if (delete.getPrevKv()) {
          all.add(read(keyspace, delete.getKey(), delete.getRangeEnd()));
        }
      }
    }
    return all;
  }
}
