package io.concordkv.node.api;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.table.Member;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The identity of a node, as configured by its operator. Used at the first start. Later starts
/// only compare it, and refuse settings that endanger data.
///
/// @param name of this node, a key of `initialCluster`
/// @param clusterToken distinguishes clusters with equal peer URLs
/// @param initialCluster the peer URLs of each first member
/// @param clientUrls the URLs at which clients reach this node
/// @param founding whether these settings create a new cluster; if not, a node without data needs
///   the cluster that it `joins`
/// @param joins the ids and members of the cluster, if they do not follow from the other settings
/// @param lenient whether the data directory may belong to another cluster than that of these
///   settings, and may have unknown files, as in etcd
public record Bootstrap(
    String name,
    String clusterToken,
    SortedMap<String, List<String>> initialCluster,
    List<String> clientUrls,
    boolean founding,
    @Nullable Existing joins,
    boolean lenient) {
  /// An existing cluster, as reported by one of its members.
  ///
  /// @param member the id of the joining node in that cluster
  public record Existing(long cluster, long member, List<Member> members) {
    public Existing {
      members = List.copyOf(members);
    }
  }

  public Bootstrap {
    var members = new TreeMap<String, List<String>>();
    initialCluster.forEach((member, urls) -> members.put(member, List.copyOf(urls)));
    initialCluster = Collections.unmodifiableSortedMap(members);
    clientUrls = List.copyOf(clientUrls);
    if (!initialCluster.containsKey(name)) {
      throw new ConcordException(
          ErrorCode.MEMBER_NOT_FOUND,
          "this node is named \""
              + name
              + "\", but the initial cluster has only "
              + String.join(", ", initialCluster.keySet())
              + ": give it one of these names, or add it there");
    }
  }

  /// The identity of one of the first members of a new cluster.
  public static Bootstrap founder(
      String name,
      String clusterToken,
      SortedMap<String, List<String>> initialCluster,
      List<String> clientUrls) {
    return new Bootstrap(name, clusterToken, initialCluster, clientUrls, true, null, false);
  }
}
