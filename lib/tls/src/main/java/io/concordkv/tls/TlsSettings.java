package io.concordkv.tls;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The immutable files and rules of one side of TLS connections. Start with [#DEFAULT]; each `with`
/// method returns a modified copy. No file is read until the settings are used.
public final class TlsSettings {
  /// No files: a client that trusts the authorities of its machine.
  public static final TlsSettings DEFAULT =
      new TlsSettings("", "", "", "", List.of(), List.of(), false, true, TlsProtocols.DEFAULT);

  private final String certFile;
  private final String keyFile;
  private final String authoritiesFile;
  private final String revocationFile;
  private final List<String> allowedNames;
  private final List<String> allowedHosts;
  private final boolean addressChecked;
  private final boolean verified;
  private final TlsProtocols protocols;

  private TlsSettings(
      String certFile,
      String keyFile,
      String authoritiesFile,
      String revocationFile,
      List<String> allowedNames,
      List<String> allowedHosts,
      boolean addressChecked,
      boolean verified,
      TlsProtocols protocols) {
    this.certFile = certFile;
    this.keyFile = keyFile;
    this.authoritiesFile = authoritiesFile;
    this.revocationFile = revocationFile;
    this.allowedNames = List.copyOf(allowedNames);
    this.allowedHosts = List.copyOf(allowedHosts);
    this.addressChecked = addressChecked;
    this.verified = verified;
    this.protocols = protocols;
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

  /// Returns a copy that accepts every server certificate. It is for tests, and for certificates
  /// that a server made itself.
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

  /// The PEM file with this side's certificate and its chain, or an empty string if it has none.
  public String certFile() {
    return certFile;
  }

  /// The PEM file with the key of this side's certificate, or an empty string if it has none.
  public String keyFile() {
    return keyFile;
  }

  /// The PEM file with the trusted CAs, or an empty string for those of the system.
  public String authoritiesFile() {
    return authoritiesFile;
  }

  /// The PEM or DER file with revoked certificates, or an empty string if there is none.
  public String revocationFile() {
    return revocationFile;
  }

  /// The common names, one of which the peer must have. An empty list sets no restriction.
  public List<String> allowedNames() {
    return allowedNames;
  }

  /// The host names or addresses, one of which the peer's certificate must name. An empty list sets
  /// no restriction.
  public List<String> allowedHosts() {
    return allowedHosts;
  }

  /// Whether the certificate of a client must name the address that it connects from.
  public boolean addressChecked() {
    return addressChecked;
  }

  /// Whether a client verifies the certificate of the server.
  public boolean verified() {
    return verified;
  }

  /// The permitted versions and cipher suites.
  public TlsProtocols protocols() {
    return protocols;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TlsSettings that && asList().equals(that.asList());
  }

  @Override
  public int hashCode() {
    return asList().hashCode();
  }

  @Override
  public String toString() {
    return "TlsSettings" + asList();
  }

  private List<?> asList() {
    return List.of(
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
