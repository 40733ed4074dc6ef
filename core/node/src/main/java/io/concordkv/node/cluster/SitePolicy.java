package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;
import java.util.Locale;

/// The datacenters that a keyspace uses. Names are in lower case, each once.
///
/// @param datacenters the only datacenters that may store its data, or empty if all may
/// @param leaderIn the datacenters that should lead its shards, the best one first, or empty if any
///   may
public record SitePolicy(List<String> datacenters, List<String> leaderIn) {
  public static final SitePolicy NONE = new SitePolicy(List.of(), List.of());

  public SitePolicy {
    datacenters = names(datacenters);
    leaderIn = names(leaderIn);
  }

  private static List<String> names(List<String> typed) {
    return typed.stream().map(SitePolicy::name).filter(name -> !name.isEmpty()).distinct().toList();
  }

  static String name(String typed) {
    return typed.strip().toLowerCase(Locale.ROOT);
  }

  public boolean allows(String datacenter) {
    return datacenters.isEmpty() || datacenters.contains(datacenter);
  }

  /// The preference for a leader in a datacenter. Higher is better, and 0 means no preference.
  public int rank(String datacenter) {
    int index = leaderIn.indexOf(datacenter);
    return index < 0 ? 0 : leaderIn.size() - index;
  }

  Bytes encode() {
    return new ByteWriter()
        .list(datacenters, ByteWriter::text)
        .list(leaderIn, ByteWriter::text)
        .finish();
  }

  static SitePolicy decode(Bytes value) {
    var in = new ByteReader(value);
    var policy = new SitePolicy(in.list(ByteReader::text), in.list(ByteReader::text));
    in.end();
    return policy;
  }
}
