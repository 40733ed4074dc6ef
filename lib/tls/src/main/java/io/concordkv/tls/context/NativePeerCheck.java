package io.concordkv.tls.context;

import io.netty.handler.ssl.OpenSslCertificateException;
import io.netty.internal.tcnative.CertificateVerifier;
import java.net.Socket;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// Adapts a [PeerCheck] to BoringSSL, with the parsing and the limits of the JDK's handshake.
final class NativePeerCheck extends X509ExtendedTrustManager {
  private static final int MAX_CLIENT_CHAIN = chainLimit("server", 8);
  private static final int MAX_SERVER_CHAIN = chainLimit("client", 10);
  private static final int MIN_CURVE_BITS = 256;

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
    if (parsed[0].getPublicKey() instanceof ECPublicKey key
        && key.getParams().getCurve().getField().getFieldSize() < MIN_CURVE_BITS) {
      throw CertificateRules.refused(parsed[0], "is too weak: use the curve P-256 or a larger one");
    }
    return parsed;
  }

  /// Netty finds the alert for an expired or revoked certificate. For other reasons, the other side
  /// would get "internal error".
  private static CertificateException withAlert(CertificateException refusal) {
    return refusal.getCause() instanceof CertPathValidatorException cause
            && cause.getReason() != BasicReason.UNSPECIFIED
        ? refusal
        : new OpenSslCertificateException(
            refusal.getMessage(), refusal, CertificateVerifier.X509_V_ERR_CERT_REJECTED);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    try {
      check.checkClientTrusted(parse(chain, MAX_CLIENT_CHAIN), type, engine);
    } catch (CertificateException e) {
      throw withAlert(e);
    }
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
    try {
      check.checkServerTrusted(parse(chain, MAX_SERVER_CHAIN), type);
    } catch (CertificateException e) {
      throw withAlert(e);
    }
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
