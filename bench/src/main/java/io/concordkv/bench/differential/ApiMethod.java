package io.concordkv.bench.differential;

import com.google.protobuf.Descriptors.MethodDescriptor;
import io.concordkv.proto.etcdserverpb.Rpc;
import io.concordkv.proto.v3electionpb.V3Election;
import io.concordkv.proto.v3lockpb.V3Lock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// A method of the API and how often it is called.
///
/// @param weight relative frequency
record ApiMethod(MethodDescriptor descriptor, int weight) {
  private static final int USUAL = 4;

  /// Methods that are called more or less often than [#USUAL]. Those with 0 have an effect outside
  /// the compared server process, block until another call, or respond with a file.
  private static final Map<String, Integer> WEIGHTS =
      Map.ofEntries(
          Map.entry("Range", 60),
          Map.entry("RangeStream", 15),
          Map.entry("Put", 60),
          Map.entry("DeleteRange", 20),
          Map.entry("Txn", 80),
          Map.entry("Watch", 25),
          Map.entry("LeaseGrant", 10),
          Map.entry("LeaseKeepAlive", 8),
          Map.entry("LeaseTimeToLive", 8),
          Map.entry("Authenticate", 8),
          Map.entry("Alarm", 2),
          Map.entry("AuthEnable", 1),
          Map.entry("AuthDisable", 1),
          Map.entry("Defragment", 1),
          Map.entry("Downgrade", 1),
          Map.entry("MoveLeader", 1),
          Map.entry("MemberRemove", 1),
          Map.entry("MemberPromote", 1),
          Map.entry("MemberAdd", 0),
          Map.entry("MemberUpdate", 0),
          Map.entry("Snapshot", 0),
          Map.entry("Lock", 0),
          Map.entry("Campaign", 0),
          Map.entry("Observe", 0));

  /// All methods that every server of the API has.
  static List<ApiMethod> all() {
    var all = new ArrayList<ApiMethod>();
    Stream.of(Rpc.getDescriptor(), V3Lock.getDescriptor(), V3Election.getDescriptor())
        .flatMap(file -> file.getServices().stream())
        .flatMap(service -> service.getMethods().stream())
        .forEach(method ->
            all.add(new ApiMethod(method, WEIGHTS.getOrDefault(method.getName(), USUAL))));
    return List.copyOf(all);
  }

  String name() {
    return descriptor.getName();
  }
}
