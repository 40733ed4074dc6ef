package io.concordkv.member.discovery;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.NetworkUrl;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import javax.naming.CommunicationException;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.InitialDirContext;

/// Reads SRV records from the name servers of this machine. The system property
/// `java.naming.provider.url`, as `dns://10.0.0.53:53`, names another server.
final class SrvRecords {
  private final Optional<String> server;
  private final SearchDomains search;

  SrvRecords() {
    this(Optional.empty(), SearchDomains.ofMachine());
  }

  /// @param server the URL of a name server, or empty for those of this machine
  SrvRecords(Optional<String> server, SearchDomains search) {
    this.server = server;
    this.search = search;
  }

  /// @param suffix of the service; may be empty
  static String name(String service, String suffix, String domain) {
    return "_" + service + (suffix.isEmpty() ? "" : "-" + suffix) + "._tcp." + domain;
  }

  /// Returns the `https` URLs of `service-ssl`, and then the `http` URLs of `service`. As in etcd,
  /// one of the two lookups may fail if the other has records.
  ///
  /// @throws ConcordException if there is no record
  List<NetworkUrl> urls(String service, String suffix, String domain) {
    var secure = name(service + "-ssl", suffix, domain);
    var plain = name(service, suffix, domain);
    var failures = new ArrayList<NamingException>();
    var urls = new ArrayList<>(search(secure, "https", failures));
    urls.addAll(search(plain, "http", failures));
    if (urls.isEmpty()) {
      throw new ConcordException(
          ErrorCode.MEMBER_NOT_FOUND,
          failures.isEmpty()
              ? "--discovery-srv: there are no SRV records %s or %s".formatted(plain, secure)
              : "cannot query DNS for the members in %s: %s"
                  .formatted(domain, failures.getFirst().getMessage()));
    }
    return urls;
  }

  /// Returns the records of the first completion of `name` that has any.
  private List<NetworkUrl> search(String name, String scheme, List<NamingException> failures) {
    for (var complete : search.complete(name)) {
      try {
        var found = ask(complete, scheme);
        if (!found.isEmpty()) {
          return found;
        }
      } catch (CommunicationException silent) {
        // Each further name would wait as long.
        failures.add(silent);
        break;
      } catch (NamingException e) {
        failures.add(e);
      }
    }
    return List.of();
  }

  @SuppressWarnings("BanJNDI") // The provider for DNS returns texts and loads no objects.
  private List<NetworkUrl> ask(String name, String scheme) throws NamingException {
    var environment = new Properties();
    environment.setProperty(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    server.ifPresent(url -> environment.setProperty(Context.PROVIDER_URL, url));
    var context = new InitialDirContext(environment);
    try {
      var records = context.getAttributes(name, new String[] {"SRV"}).get("SRV");
      var found = new ArrayList<NetworkUrl>();
      for (int i = 0; records != null && i < records.size(); i++) {
        found.add(parse(String.valueOf(records.get(i)), scheme));
      }
      // The target "." says that the domain does not offer the service.
      found.removeIf(url -> url.host().isEmpty());
      return found;
    } catch (NameNotFoundException e) {
      return List.of();
    } finally {
      context.close();
    }
  }

  /// Parses `priority weight port host`.
  private static NetworkUrl parse(String record, String scheme) throws NamingException {
    var words = record.split(" ", -1);
    if (words.length != 4 || !words[2].matches("[0-9]{1,5}")) {
      throw new NamingException("the SRV record \"" + record + "\" is malformed");
    }
    return new NetworkUrl(
        scheme, words[3].replaceFirst("\\.$", ""), Integer.parseInt(words[2]), "");
  }
}
