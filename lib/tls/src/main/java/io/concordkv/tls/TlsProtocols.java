package io.concordkv.tls;

import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// The immutable set of permitted versions and cipher suites of TLS. Start with [#DEFAULT]; each
/// `with` method returns a modified copy. [#of] converts the settings of etcd.
public final class TlsProtocols {
  private static final String TLS_12 = "TLSv1.2";
  private static final String TLS_13 = "TLSv1.3";

  /// TLS 1.3 and 1.2, with the default cipher suites of Java.
  public static final TlsProtocols DEFAULT = new TlsProtocols(List.of(TLS_13, TLS_12), List.of());

  /// As in Go, these are always permitted with TLS 1.3.
  private static final List<String> SUITES_13 =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /// Suites that Go knows and Java has under another name or not at all.
  private static final List<String> OF_GO =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
          "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_RSA_WITH_AES_256_CBC_SHA",
          "TLS_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_RSA_WITH_RC4_128_SHA");

  private final List<String> versions;
  private final List<String> cipherSuites;

  private TlsProtocols(List<String> versions, List<String> cipherSuites) {
    this.versions = List.copyOf(versions);
    this.cipherSuites = List.copyOf(cipherSuites);
  }

  /// Converts the settings of etcd: versions as `TLS1.2`, and Go's names of cipher suites. An empty
  /// text or list means the default.
  ///
  /// @throws TlsException if nothing would be left, or a name is unknown
  public static TlsProtocols of(String minimum, String maximum, List<String> suites) {
    int least = version(minimum, 2);
    int most = version(maximum, 3);
    if (least > most) {
      throw new TlsException(
          "--tls-min-version %s is above --tls-max-version %s".formatted(minimum, maximum));
    }
    var versions = new ArrayList<String>();
    if (most == 3) {
      versions.add(TLS_13);
    }
    if (least == 2) {
      versions.add(TLS_12);
    }
    if (suites.isEmpty()) {
      return new TlsProtocols(versions, List.of());
    }
    if (least == 3) {
      throw new TlsException(
          "--cipher-suites has no meaning with TLS 1.3 alone, which permits all its suites: leave"
              + " it out");
    }
    var usable = usable(suites);
    if (most == 3) {
      return new TlsProtocols(
          versions, Stream.concat(SUITES_13.stream(), usable.stream()).distinct().toList());
    }
    if (usable.isEmpty()) {
      throw new TlsException(
          "--cipher-suites %s has no suite that Java still permits: add TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
              .formatted(String.join(",", suites)));
    }
    return new TlsProtocols(versions, usable);
  }

  private static int version(String text, int otherwise) {
    return switch (text) {
      case "" -> otherwise;
      case "TLS1.2" -> 2;
      case "TLS1.3" -> 3;
      default ->
          throw new TlsException(
              "unexpected TLS version \"%s\": it must be TLS1.2 or TLS1.3".formatted(text));
    };
  }

  private static List<String> usable(List<String> suites) {
    var usable = new ArrayList<String>();
    var known = supported();
    for (var suite : suites) {
      var name = suite.endsWith("CHACHA20_POLY1305") ? suite + "_SHA256" : suite;
      if (known.contains(name)) {
        usable.add(name);
      } else if (!OF_GO.contains(name)) {
        throw new TlsException(
            "unexpected TLS cipher suite \"%s\": use names such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
                .formatted(suite));
      }
    }
    return usable;
  }

  private static List<String> supported() {
    try {
      return List.of(SSLContext.getDefault().getDefaultSSLParameters().getCipherSuites());
    } catch (NoSuchAlgorithmException e) {
      throw new TlsException("this Java has no TLS: " + e.getMessage(), e);
    }
  }

  /// Returns a copy that permits only these versions. They have Java's names, such as `TLSv1.3`,
  /// which the TLS provider checks when the settings are used.
  public TlsProtocols withVersions(List<String> versions) {
    return new TlsProtocols(versions, cipherSuites);
  }

  /// Returns a copy that permits only these cipher suites, or those of Java for an empty list. They
  /// have their standard names, which the TLS provider checks when the settings are used.
  public TlsProtocols withCipherSuites(List<String> cipherSuites) {
    return new TlsProtocols(versions, cipherSuites);
  }

  /// The permitted versions, with Java's names.
  public List<String> versions() {
    return versions;
  }

  /// The permitted cipher suites, or an empty list for the default of Java.
  public List<String> cipherSuites() {
    return cipherSuites;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TlsProtocols that && asList().equals(that.asList());
  }

  @Override
  public int hashCode() {
    return asList().hashCode();
  }

  @Override
  public String toString() {
    return "TlsProtocols" + asList();
  }

  private List<?> asList() {
    return List.of(versions, cipherSuites);
  }
}
