package io.concordkv.tls;

import java.util.List;

/// The files and rules of one side of TLS connections. Empty texts and lists mean: not set.
///
/// @param certFile PEM file with the own certificate and its chain
/// @param keyFile PEM file with the key of the own certificate
/// @param authoritiesFile PEM file with the authorities that the other side may have its
///   certificate from; empty: those that the machine trusts
/// @param revocationFile file with revoked certificates, PEM or DER
/// @param allowedNames common names, one of which the other side must have
/// @param allowedHosts host names or addresses, one of which its certificate must be for
/// @param addressChecked whether the certificate of a client must fit the address that it connects
///   from
/// @param verified whether a client checks the certificate of the server at all
/// @param protocols versions and cipher suites
public record TlsSettings(
    String certFile,
    String keyFile,
    String authoritiesFile,
    String revocationFile,
    List<String> allowedNames,
    List<String> allowedHosts,
    boolean addressChecked,
    boolean verified,
    TlsProtocols protocols) {
  /// No files: a client that trusts the authorities of its machine.
  public static final TlsSettings DEFAULT =
      new TlsSettings("", "", "", "", List.of(), List.of(), false, true, TlsProtocols.DEFAULT);

  /// Copies the lists. No file is read until the settings are used.
  public TlsSettings {
    allowedNames = List.copyOf(allowedNames);
    allowedHosts = List.copyOf(allowedHosts);
  }

  /// Returns a copy that presents this certificate chain, as mutual TLS requires. Both files are
  /// PEM.
  public TlsSettings withCertificate(String certFile, String keyFile) {
    return withFiles(certFile, keyFile, authoritiesFile, revocationFile);
  }

  /// Returns a copy that trusts the CAs in this PEM file instead of the system's.
  public TlsSettings withAuthorities(String authoritiesFile) {
    return withFiles(certFile, keyFile, authoritiesFile, revocationFile);
  }

  /// Returns a copy that rejects the certificates in this revocation list (PEM or DER).
  public TlsSettings withRevocations(String revocationFile) {
    return withFiles(certFile, keyFile, authoritiesFile, revocationFile);
  }

  private TlsSettings withFiles(
      String certFile, String keyFile, String authoritiesFile, String revocationFile) {
    return new TlsSettings(
        certFile,
        keyFile,
        authoritiesFile,
        revocationFile,
        allowedNames,
        allowedHosts,
        addressChecked,
        verified,
        protocols);
  }

  /// Returns a copy that restricts the names in the peer's certificate. An empty list sets no
  /// restriction.
  ///
  /// @param allowedNames common names
  /// @param allowedHosts host names or addresses
  public TlsSettings withAllowed(List<String> allowedNames, List<String> allowedHosts) {
    return withRules(allowedNames, allowedHosts, addressChecked, verified, protocols);
  }

  /// Returns a copy that sets whether a server checks a client's certificate against its source
  /// address.
  public TlsSettings withAddressChecked(boolean addressChecked) {
    return withRules(allowedNames, allowedHosts, addressChecked, verified, protocols);
  }

  /// Accepts every server certificate. For tests, and for certificates that a server made itself.
  public TlsSettings withoutVerification() {
    return withRules(allowedNames, allowedHosts, addressChecked, false, protocols);
  }

  /// Returns a copy that permits only these TLS versions and cipher suites.
  public TlsSettings withProtocols(TlsProtocols protocols) {
    return withRules(allowedNames, allowedHosts, addressChecked, verified, protocols);
  }

  private TlsSettings withRules(
      List<String> allowedNames,
      List<String> allowedHosts,
      boolean addressChecked,
      boolean verified,
      TlsProtocols protocols) {
    return new TlsSettings(
        certFile,
        keyFile,
        authoritiesFile,
        revocationFile,
        allowedNames,
        allowedHosts,
        addressChecked,
        verified,
        protocols);
  }
}
