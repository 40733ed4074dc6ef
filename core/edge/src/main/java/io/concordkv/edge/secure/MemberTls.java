package io.concordkv.edge.secure;

import io.concordkv.tls.context.OwnPeerRules;
import io.concordkv.tls.context.TlsContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The TLS of a member beyond its ports for clients. This class is internal.
///
/// @param files the certificates for other members and clusters
/// @param peerRules null if the peer ports have no TLS
public record MemberTls(List<NamedFiles> files, @Nullable OwnPeerRules peerRules) {
  public static final MemberTls DEFAULT = new MemberTls(List.of(), null);

  /// The kind of the reported condition that other members would reject the peer certificate.
  public static final String REJECTED = "certificate_rejected";

  /// The kind of the reported condition that a start would fail with the current files.
  public static final String UNUSABLE = "tls_files_unusable";

  /// A context, with the settings that name its certificate and its CA file.
  public record NamedFiles(
      String certificateSetting, String authoritySetting, TlsContext context) {}

  public MemberTls {
    files = List.copyOf(files);
  }
}
