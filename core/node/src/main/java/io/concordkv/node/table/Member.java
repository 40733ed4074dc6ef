package io.concordkv.node.table;

import io.concordkv.node.command.MemberType;
import java.util.List;

/// A member of the cluster. Its name and client URLs are empty until it publishes them.
///
/// @param directoryId random id of the member's data directory; 0 until it is published
public record Member(
    long id,
    String name,
    List<String> peerUrls,
    List<String> clientUrls,
    MemberType type,
    long directoryId) {
  public Member {
    peerUrls = List.copyOf(peerUrls);
    clientUrls = List.copyOf(clientUrls);
  }

  /// A member that has not published its name and URLs.
  public static Member unstarted(long id, List<String> peerUrls, MemberType type) {
    return new Member(id, "", peerUrls, List.of(), type, 0);
  }

  public Member with(MemberType type) {
    return new Member(id, name, peerUrls, clientUrls, type, directoryId);
  }

  /// This member with other client URLs.
  public Member at(List<String> urls) {
    return new Member(id, name, peerUrls, urls, type, directoryId);
  }

  public boolean started() {
    return !name.isEmpty();
  }

  public boolean learner() {
    return type == MemberType.LEARNER;
  }

  public boolean witness() {
    return type == MemberType.WITNESS;
  }
}
