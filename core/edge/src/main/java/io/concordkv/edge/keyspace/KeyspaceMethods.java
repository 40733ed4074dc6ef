package io.concordkv.edge.keyspace;

import io.concordkv.base.ConcordException;
import io.concordkv.base.wiring.LateBound;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.ShardDescriptor;
import java.util.List;
import java.util.function.Consumer;

/// The methods of all keyspaces, for calls of this process. They serve keyspaces on other nodes,
/// too. Any thread may call it.
public final class KeyspaceMethods {
  /// Finds the methods of one keyspace.
  public interface Search {
    /// @param found gets the methods, which take encoded requests and respond with messages
    /// @param refused gets the error if there is no such keyspace
    void find(String name, Consumer<LocalMethods> found, Consumer<ConcordException> refused);

    /// Returns the descendants of a split shard that may have keys of `span`, or none if it is not
    /// split.
    default List<ShardDescriptor> successors(long shard, Span span) {
      return List.of();
    }

    /// Returns the keyspace whose users may use the keyspace `name`.
    default String usersOf(String name) {
      return name;
    }
  }

  /// The services of the keyspaces use this object, so they are created later.
  private final LateBound<Search> search = new LateBound<>("the source of the keyspaces' methods");

  /// Sets the source of the methods. Call it before the ports open.
  public void searchWith(Search other) {
    search.set(other);
  }

  /// Passes the methods of a keyspace to `found`, or the error to `refused` if there is no such
  /// keyspace. The methods take encoded requests and respond with messages.
  public void find(String name, Consumer<LocalMethods> found, Consumer<ConcordException> refused) {
    search.get().find(name, found, refused);
  }

  /// Returns the keyspace whose users may use the keyspace `name`.
  public String usersOf(String name) {
    return search.get().usersOf(name);
  }

  /// Returns the descendants of a split shard that may have keys of `span`, or none if it is not
  /// split.
  public List<ShardDescriptor> successors(long shard, Span span) {
    return search.get().successors(shard, span);
  }
}
