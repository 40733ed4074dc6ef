package io.concordkv.server.secure;

/// The TLS of a member beyond its ports for clients. This class is internal.
///
/// @param providerFallback whether handshakes with other members can select the JDK
public record MemberTls(boolean providerFallback) {
  public static final MemberTls DEFAULT = new MemberTls(true);
}
