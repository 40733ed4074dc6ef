package io.concordkv.server.inspection.cluster;

import io.concordkv.proto.v1.CertificateExpiry;
import io.concordkv.server.wire.SettingValue;
import io.concordkv.tls.TlsContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The certificates of the ports of this member.
///
/// @param clients the context of the ports for clients; null: they have no TLS
/// @param settings may name the certificate of the ports for peers
public record OwnCertificates(@Nullable TlsContext clients, List<SettingValue> settings) {
  private static final String PEER_FILE = "peer-cert-file";
  private static final List<String> AUTHORITY_FILES =
      List.of("trusted-ca-file", "peer-trusted-ca-file");

  /// Reads the files, so it blocks.
  List<CertificateExpiry> expiries() {
    var found = new ArrayList<CertificateExpiry>();
    add(found, "cert-file", clients == null ? null : clients.certificate());
    settings.stream()
        .filter(setting -> setting.name().equals(PEER_FILE) && !setting.value().isEmpty())
        .forEach(setting -> add(found, PEER_FILE, read(setting.value())));
    return found;
  }

  /// Adds the CA that expires last in each trusted file: a bundle may still list a retired one.
  List<CertificateExpiry> expiriesWithAuthorities() {
    var found = new ArrayList<>(expiries());
    settings.stream()
        .filter(setting -> AUTHORITY_FILES.contains(setting.name()) && !setting.value().isEmpty())
        .forEach(setting -> add(found, setting.name(), readLatest(setting.value())));
    return found;
  }

  private static @Nullable X509Certificate readLatest(String file) {
    try (var in = Files.newInputStream(Path.of(file))) {
      return CertificateFactory.getInstance("X.509").generateCertificates(in).stream()
          .map(X509Certificate.class::cast)
          .max(Comparator.comparing(each -> each.getNotAfter().toInstant()))
          .orElse(null);
    } catch (IOException | CertificateException _) {
      return null;
    }
  }

  private static void add(
      List<CertificateExpiry> found, String setting, @Nullable X509Certificate certificate) {
    if (certificate != null) {
      long expiry = certificate.getNotAfter().toInstant().toEpochMilli();
      found.add(CertificateExpiry.newBuilder().setSetting(setting).setExpiryMillis(expiry).build());
    }
  }

  /// Null: the file is unreadable, which the ports report in the log.
  private static @Nullable X509Certificate read(String file) {
    try (var in = Files.newInputStream(Path.of(file))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    } catch (IOException | CertificateException _) {
      return null;
    }
  }
}
