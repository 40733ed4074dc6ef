package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.tls.TlsException;
import io.concordkv.tls.TlsProtocols;
import io.concordkv.tls.TlsSettings;
import java.util.ArrayList;
import java.util.List;

/// The TLS settings of the ports for clients or for other members.
///
/// @param files certificates and rules; without a certificate, there are no `https://` addresses
/// @param dialing as `files`, for connections to other members
/// @param authenticated whether the other side must have a valid certificate
/// @param logins whether the name in the certificate of a client is the name of its user
/// @param automatic whether this node makes its own certificate if it has none
/// @param validityYears validity of that certificate
public record TlsOptions(
    TlsSettings files,
    TlsSettings dialing,
    boolean authenticated,
    boolean logins,
    boolean automatic,
    int validityYears) {
  private static final int MAX_YEARS = 1000;

  /// Whether `https://` addresses have a certificate.
  public boolean usable() {
    return automatic || !files.certFile().isEmpty();
  }

  /// Returns these options with another certificate, which this node made. No client can check it.
  public TlsOptions withOwn(String certFile, String keyFile) {
    var own = files.withCertificate(certFile, keyFile);
    return new TlsOptions(
        own, own.withoutVerification(), authenticated, logins, false, validityYears);
  }

  static TlsOptions ofClients(ServerSettings settings) {
    var files =
        TlsSettings.DEFAULT
            .withCertificate(
                settings.text(ServerSetting.CERT_FILE), settings.text(ServerSetting.KEY_FILE))
            .withAuthorities(settings.text(ServerSetting.TRUSTED_CA_FILE))
            .withRevocations(settings.text(ServerSetting.CLIENT_CRL_FILE))
            .withAllowed(
                settings.list(ServerSetting.CLIENT_CERT_ALLOWED_CN),
                settings.list(ServerSetting.CLIENT_CERT_ALLOWED_HOSTNAME));
    boolean logins = settings.flag(ServerSetting.CLIENT_CERT_AUTH);
    return of(settings, files, files, ServerSetting.CERT_FILE, logins, ServerSetting.AUTO_TLS);
  }

  static TlsOptions ofPeers(ServerSettings settings) {
    var files =
        TlsSettings.DEFAULT
            .withCertificate(
                settings.text(ServerSetting.PEER_CERT_FILE),
                settings.text(ServerSetting.PEER_KEY_FILE))
            .withAuthorities(settings.text(ServerSetting.PEER_TRUSTED_CA_FILE))
            .withRevocations(settings.text(ServerSetting.PEER_CRL_FILE))
            .withAddressChecked(!settings.flag(ServerSetting.PEER_SKIP_CLIENT_SAN_VERIFICATION))
            .withAllowed(
                settings.list(ServerSetting.PEER_CERT_ALLOWED_CN),
                settings.list(ServerSetting.PEER_CERT_ALLOWED_HOSTNAME));
    var dialing =
        settings.given(ServerSetting.PEER_CLIENT_CERT_FILE)
                || settings.given(ServerSetting.PEER_CLIENT_KEY_FILE)
            ? files.withCertificate(
                settings.text(ServerSetting.PEER_CLIENT_CERT_FILE),
                settings.text(ServerSetting.PEER_CLIENT_KEY_FILE))
            : files;
    boolean authenticated = settings.flag(ServerSetting.PEER_CLIENT_CERT_AUTH);
    return of(
        settings,
        files,
        dialing,
        ServerSetting.PEER_CERT_FILE,
        authenticated,
        ServerSetting.PEER_AUTO_TLS);
  }

  private static TlsOptions of(
      ServerSettings settings,
      TlsSettings files,
      TlsSettings dialing,
      ServerSetting certificate,
      boolean logins,
      ServerSetting automatic) {
    if (!files.allowedNames().isEmpty() && !files.allowedHosts().isEmpty()) {
      throw new ConfigException(
          "with %s, set either allowed common names or allowed host names, not both"
              .formatted(settings.origin(certificate)));
    }
    var protocols = protocols(settings);
    return new TlsOptions(
        files.withProtocols(protocols),
        dialing.withProtocols(protocols),
        logins || !files.authoritiesFile().isEmpty(),
        logins,
        settings.flag(automatic) && files.certFile().isEmpty() && files.keyFile().isEmpty(),
        Math.toIntExact(settings.number(ServerSetting.SELF_SIGNED_CERT_VALIDITY, 1, MAX_YEARS)));
  }

  private static TlsProtocols protocols(ServerSettings settings) {
    try {
      return TlsProtocols.of(
          settings.text(ServerSetting.TLS_MIN_VERSION),
          settings.text(ServerSetting.TLS_MAX_VERSION),
          settings.list(ServerSetting.CIPHER_SUITES));
    } catch (TlsException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
  }

  /// Describes incoming connections that these settings seem to limit, but do not; for the log.
  public List<String> gaps(List<ListenUrl> listen) {
    var gaps = new ArrayList<String>();
    var plain = listen.stream().filter(url -> !url.secure()).map(ListenUrl::toString).toList();
    if (authenticated && !plain.isEmpty()) {
      gaps.add(
          "connections to %s have no TLS and need no certificate: listen at https:// only"
              .formatted(String.join(", ", plain)));
    }
    boolean limited =
        !files.revocationFile().isEmpty()
            || !files.allowedNames().isEmpty()
            || !files.allowedHosts().isEmpty();
    if (limited && !authenticated && plain.size() < listen.size()) {
      gaps.add(
          "revoked certificates and allowed names are not checked on incoming connections, because"
              + " these need no certificate: set a trusted CA file");
    }
    return gaps;
  }

  /// Refuses `https://` addresses without a certificate.
  void check(List<ListenUrl> urls, String certificateFlags) {
    for (var url : urls) {
      if (url.secure() && !usable()) {
        throw new ConfigException(
            "TLS key/cert (%s) must be provided for %s, or use %s"
                .formatted(certificateFlags, url, url.unix() ? "unix://" : "http://"));
      }
    }
  }
}
