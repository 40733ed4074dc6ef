package io.concordkv.tls.context;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.InitialDirContext;

/// Finds all names of an address, as Go does: those in the hosts file, or else its PTR records. The
/// JDK returns only one, but a pod of Kubernetes has a name for each of its services.
final class ReverseNames {
  private ReverseNames() {}

  /// Blocks. Returns an empty list if the address has no name.
  static List<String> of(InetAddress address) {
    // With this property, the JDK asks no name server.
    var only = System.getProperty("jdk.net.hosts.file");
    var names = inFile(Path.of(only == null ? "/etc/hosts" : only), address);
    if (names.isEmpty() && only == null) {
      names = inDns(address);
    }
    if (names.isEmpty()) {
      // The machine may have further sources of names.
      var name = address.getCanonicalHostName();
      return name.equals(address.getHostAddress()) ? List.of() : List.of(name);
    }
    return names;
  }

  static List<String> inFile(Path hosts, InetAddress address) {
    try (var lines = Files.lines(hosts, StandardCharsets.ISO_8859_1)) {
      return lines
          .map(line -> List.of(line.replaceFirst("#.*", "").strip().split("\\s+", -1)))
          .filter(words -> CertificateNames.literal(words.get(0)).equals(Optional.of(address)))
          .flatMap(words -> words.stream().skip(1))
          .toList();
    } catch (IOException noFile) {
      return List.of();
    }
  }

  @SuppressWarnings("BanJNDI") // The provider for DNS returns texts and loads no objects.
  private static List<String> inDns(InetAddress address) {
    var environment = new Properties();
    environment.setProperty(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    // Two attempts take 3 s for each name server. The default would outlast the handshake.
    environment.setProperty("com.sun.jndi.dns.timeout.retries", "2");
    var names = new ArrayList<String>();
    try {
      var context = new InitialDirContext(environment);
      try {
        var records = context.getAttributes(pointer(address), new String[] {"PTR"}).get("PTR");
        for (int i = 0; records != null && i < records.size(); i++) {
          names.add(String.valueOf(records.get(i)));
        }
      } finally {
        context.close();
      }
    } catch (NamingException unknown) {
      // An address whose names cannot be found has none.
    }
    return names;
  }

  /// Returns the domain of the PTR records of an address.
  static String pointer(InetAddress address) {
    var bytes = address.getAddress();
    var name = new StringBuilder(bytes.length == 4 ? "in-addr.arpa" : "ip6.arpa");
    for (byte each : bytes) {
      int value = Byte.toUnsignedInt(each);
      name.insert(0, bytes.length == 4 ? value + "." : "%x.%x.".formatted(value % 16, value / 16));
    }
    return name.toString();
  }
}
