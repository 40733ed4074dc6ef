package io.concordkv.node.join;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.util.List;

/// A request to a peer port, or its response. Each request may be repeated, delayed or lost.
public sealed interface JoinMessage {
  /// Asks whether the process has data. The response is [Empty] or [Pending].
  record Survey() implements JoinMessage {}

  /// Asks to make `candidate` a member.
  record Admit(JoinCandidate candidate) implements JoinMessage {}

  /// Tells an empty process to found a cluster with these processes, if it is one of them.
  record Found(List<Member> founders) implements JoinMessage {}

  /// The process has no data, and has met no cluster.
  record Empty(JoinCandidate candidate) implements JoinMessage {}

  /// A cluster exists, but the candidate has to ask again.
  ///
  /// @param leaderUrls the peer URLs of the leader, or empty if no leader is known
  record Pending(String reason, List<String> leaderUrls) implements JoinMessage {}

  /// The candidate is a member.
  ///
  /// @param founder whether `cluster` lists the founders, including the candidate
  record Admitted(Bootstrap.Existing cluster, boolean founder) implements JoinMessage {}

  /// The sender of the request must end.
  record Rejected(String reason) implements JoinMessage {}

  /// A process with data asks for its cluster. Another cluster responds with [Pending].
  ///
  /// @param peerUrls the advertised ones
  /// @param running whether its node is open
  record Locate(long cluster, long member, List<String> peerUrls, boolean running)
      implements JoinMessage {}

  /// The members that `sender` knows. Its own entry has its advertised URLs.
  record Located(long sender, List<Member> members) implements JoinMessage {}

  /// The cluster has removed the member of a [Locate], and no longer needs its vote.
  record Removed() implements JoinMessage {}

  default Bytes encode() {
    var out = new ByteWriter();
    var _ =
        switch (this) {
          case Survey _ -> out.u8(1);
          case Admit(var candidate) -> candidate.write(out.u8(2));
          case Found(var founders) -> out.u8(3).list(founders, JoinMessage::write);
          case Empty(var candidate) -> candidate.write(out.u8(4));
          case Pending(var reason, var urls) -> out.u8(5).text(reason).list(urls, ByteWriter::text);
          case Admitted(var cluster, var founder) ->
              out.u8(6)
                  .u64(cluster.cluster())
                  .u64(cluster.member())
                  .list(cluster.members(), JoinMessage::write)
                  .flag(founder);
          case Rejected(var reason) -> out.u8(7).text(reason);
          case Locate(var cluster, var member, var urls, var running) ->
              out.u8(8).u64(cluster).u64(member).list(urls, ByteWriter::text).flag(running);
          case Located(var sender, var members) ->
              out.u8(9).u64(sender).list(members, JoinMessage::write);
          case Removed _ -> out.u8(10);
        };
    return out.finish();
  }

  /// Ignores further bytes, which a later release may add.
  ///
  /// @throws IllegalArgumentException for an unknown kind
  static JoinMessage decode(Bytes bytes) {
    var in = new ByteReader(bytes);
    return switch (in.u8()) {
      case 1 -> new Survey();
      case 2 -> new Admit(JoinCandidate.read(in));
      case 3 -> new Found(in.list(JoinMessage::member));
      case 4 -> new Empty(JoinCandidate.read(in));
      case 5 -> new Pending(in.text(), in.list(ByteReader::text));
      case 6 ->
          new Admitted(
              new Bootstrap.Existing(in.u64(), in.u64(), in.list(JoinMessage::member)), in.flag());
      case 7 -> new Rejected(in.text());
      case 8 -> new Locate(in.u64(), in.u64(), in.list(ByteReader::text), in.flag());
      case 9 -> new Located(in.u64(), in.list(JoinMessage::member));
      case 10 -> new Removed();
      default -> throw new IllegalArgumentException("an unknown kind of message");
    };
  }

  private static void write(ByteWriter out, Member member) {
    MemberType.write(out.u64(member.id()).list(member.peerUrls(), ByteWriter::text), member.type());
  }

  private static Member member(ByteReader in) {
    return Member.unstarted(in.u64(), in.list(ByteReader::text), MemberType.read(in));
  }
}
