package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.tls.TlsSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// The setting `join`: the members find each other, and `concord cluster init` founds the cluster.
///
/// @param urls peer URLs; a host name may stand for several members
/// @param secret the join secret, or empty if the certificates of peers are the proof
/// @param dialing for `https://` URLs
/// @param rejoinAfter the time for which a removed member idles, before it exits to join again.
///   With zero, it never joins again
public record JoinOptions(
    List<String> urls, String secret, PeerWire wire, TlsSettings dialing, Duration rejoinAfter)
    implements DiscoveryOptions {
  private static final int MIN_SECRET_CHARACTERS = 16;
  private static final int MAX_SECRET_BYTES = 4096;
  private static final String NEW_SECRET = "Create one with: openssl rand -hex 32 > FILE";

  public boolean rejoin() {
    return !rejoinAfter.isZero();
  }

  /// The options of a process that only calls the members.
  public static JoinOptions ofCommand(ServerSettings settings) {
    var origin = settings.origin(ServerSetting.JOIN);
    var urls =
        settings.list(ServerSetting.JOIN).stream()
            .map(url -> ListenUrl.parsePeer(url, origin).toString())
            .distinct()
            .toList();
    if (urls.isEmpty()) {
      throw new ConfigException("--join needs the peer URLs of the members");
    }
    var tls = TlsOptions.ofPeers(settings);
    return new JoinOptions(
        urls,
        secret(settings),
        PeerWire.of(settings),
        tls.automatic() ? tls.dialing().withoutVerification() : tls.dialing(),
        settings.duration(ServerSetting.REJOIN_AFTER));
  }

  static JoinOptions ofMember(ServerSettings settings) {
    Stream.of(
            ServerSetting.INITIAL_CLUSTER,
            ServerSetting.INITIAL_CLUSTER_STATE,
            ServerSetting.DISCOVERY_SRV,
            ServerSetting.DISCOVERY_ENDPOINTS)
        .filter(settings::given)
        .forEach(other -> {
          throw new ConfigException("--join replaces " + settings.origin(other) + ": remove that");
        });
    var listen =
        settings.list(ServerSetting.LISTEN_PEER_URLS).stream()
            .map(url -> ListenUrl.parse(url, settings.origin(ServerSetting.LISTEN_PEER_URLS)))
            .toList();
    if (!settings.given(ServerSetting.NAME) || settings.text(ServerSetting.NAME).isBlank()) {
      throw new ConfigException("--join needs a --name that no other member has");
    } else if (listen.stream().anyMatch(ListenUrl::everywhere)
        && !settings.given(ServerSetting.INITIAL_ADVERTISE_PEER_URLS)) {
      throw new ConfigException(
          "--join needs --initial-advertise-peer-urls, the address at which the others reach this member");
    }
    var options = ofCommand(settings);
    if (options.secret.isEmpty()
        && !(listen.stream().allMatch(ListenUrl::secure) && admitsOnlyPeers(settings))) {
      throw new ConfigException(
          "--join needs --join-secret-file, with the same secret on all members. "
              + NEW_SECRET
              + ". It is optional only with https:// peer URLs and a --peer-trusted-ca-file that clients do not use");
    }
    return options;
  }

  /// Whether the peer port demands a certificate that no client has.
  private static boolean admitsOnlyPeers(ServerSettings settings) {
    var files = TlsOptions.ofPeers(settings).files();
    var ofClients = settings.text(ServerSetting.TRUSTED_CA_FILE);
    if (files.authoritiesFile().isEmpty()) {
      return false;
    } else if (ofClients.isEmpty()
        || !files.allowedNames().isEmpty()
        || !files.allowedHosts().isEmpty()) {
      return true;
    }
    try {
      return Files.mismatch(Path.of(files.authoritiesFile()), Path.of(ofClients)) >= 0;
    } catch (IOException e) {
      throw new ConfigException("cannot read the trusted CA certificates: " + e);
    }
  }

  private static String secret(ServerSettings settings) {
    if (!settings.given(ServerSetting.JOIN_SECRET_FILE)) {
      return "";
    }
    var file = settings.text(ServerSetting.JOIN_SECRET_FILE);
    try (var in = Files.newInputStream(Path.of(file))) {
      var bytes = in.readNBytes(MAX_SECRET_BYTES);
      // Each byte counts, also in a binary file. A byte order mark and white space at the ends do
      // not.
      var secret =
          new String(bytes, StandardCharsets.ISO_8859_1)
              .replaceFirst("^\u00ef\u00bb\u00bf", "")
              .strip();
      if (secret.length() < MIN_SECRET_CHARACTERS) {
        throw new ConfigException(
            "the join secret in %s needs at least %d characters. %s"
                .formatted(file, MIN_SECRET_CHARACTERS, NEW_SECRET));
      }
      return secret;
    } catch (IOException e) {
      throw new ConfigException("cannot read the join secret in " + file + ": " + e);
    }
  }

  @Override
  public String toString() {
    return "JoinOptions" + urls;
  }
}
