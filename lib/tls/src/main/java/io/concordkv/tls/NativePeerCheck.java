package io.concordkv.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// Adapts a [PeerCheck] to BoringSSL, with the parsing and the limits of the JDK's handshake.
final class NativePeerCheck extends X509ExtendedTrustManager {
  private static final int MAX_CLIENT_CHAIN = chainLimit("server", 8);
  private static final int MAX_SERVER_CHAIN = chainLimit("client", 10);

  /// The extensions of a certificate request, which list the CAs' names, have at most 64 KiB.
  private static final int MAX_NAMES_BYTES = 65_000;

  private final PeerCheck check;

  NativePeerCheck(PeerCheck check) {
    this.check = check;
  }

  private static int chainLimit(String receiver, int otherwise) {
    return Integer.getInteger(
        "jdk.tls." + receiver + ".maxInboundCertificateChainLength",
        Integer.getInteger("jdk.tls.maxCertificateChainLength", otherwise));
  }

  /// Netty's certificates are parsed at their first use, and then throw unchecked exceptions.
  private static X509Certificate[] parse(X509Certificate[] chain, int limit)
      throws CertificateException {
    if (chain.length > limit) {
      throw new CertificateException(
          "the certificate chain length (%d) exceeds the maximum allowed length (%d)"
              .formatted(chain.length, limit));
    }
    var parsed = new X509Certificate[chain.length];
    for (int i = 0; i < chain.length; i++) {
      parsed[i] = LenientParsers.parse(chain[i].getEncoded());
    }
    return parsed;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check.checkClientTrusted(parse(chain, MAX_CLIENT_CHAIN), type, engine);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check.checkClientTrusted(parse(chain, MAX_CLIENT_CHAIN), type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check.checkServerTrusted(parse(chain, MAX_SERVER_CHAIN), type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  /// Omits a list that is too long, as the JDK does. BoringSSL would fail the handshake.
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    var issuers = check.getAcceptedIssuers();
    int bytes =
        Stream.of(issuers)
            .mapToInt(each -> Short.BYTES + each.getSubjectX500Principal().getEncoded().length)
            .sum();
    return bytes <= MAX_NAMES_BYTES ? issuers : new X509Certificate[0];
  }
}
