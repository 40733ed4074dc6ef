package io.concordkv.node.join;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;

/// A process without data.
///
/// @param id random for each start; it becomes the member id
/// @param peerUrls the advertised ones
/// @param joinUrls its setting `join`
public record JoinCandidate(long id, String name, List<String> peerUrls, List<String> joinUrls) {
  public JoinCandidate {
    peerUrls = peerUrls.stream().sorted().toList();
    joinUrls = List.copyOf(joinUrls);
  }

  ByteWriter write(ByteWriter out) {
    return out.u64(id).text(name).list(peerUrls, ByteWriter::text).list(joinUrls, ByteWriter::text);
  }

  static JoinCandidate read(ByteReader in) {
    return new JoinCandidate(
        in.u64(), in.text(), in.list(ByteReader::text), in.list(ByteReader::text));
  }
}
