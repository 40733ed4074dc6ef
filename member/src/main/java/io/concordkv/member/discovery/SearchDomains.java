package io.concordkv.member.discovery;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// The domains that complete a short name. JNDI does not apply them.
///
/// @param dots a name with this number of dots or more is first tried as it is (`ndots`)
record SearchDomains(List<String> domains, int dots) {
  static final SearchDomains NONE = new SearchDomains(List.of(), 1);

  private static final Pattern DOTS = Pattern.compile("ndots:([0-9]{1,4})");

  /// Reads `/etc/resolv.conf`. The variable `LOCALDOMAIN` replaces its domains, as in the C
  /// library.
  static SearchDomains ofMachine() {
    String text;
    try {
      text = Files.readString(Path.of("/etc/resolv.conf"), StandardCharsets.ISO_8859_1);
    } catch (IOException noFile) {
      text = "";
    }
    var own = System.getenv("LOCALDOMAIN");
    return parse(own == null ? text : text + "\nsearch " + own);
  }

  /// Parses the lines of a `resolv.conf`. The last list of domains counts.
  static SearchDomains parse(String text) {
    var domains = NONE.domains;
    int dots = NONE.dots;
    for (var line : text.lines().toList()) {
      var words = List.of(line.replaceFirst("[#;].*", "").strip().split("\\s+", -1));
      var option = DOTS.matcher(line);
      if (List.of("search", "domain").contains(words.getFirst())) {
        domains = words.stream().skip(1).filter(domain -> !domain.equals(".")).toList();
      } else if (words.getFirst().equals("options") && option.find()) {
        dots = Integer.parseInt(option.group(1));
      }
    }
    return new SearchDomains(domains, dots);
  }

  /// Returns the names to ask for, in their order. A name with a final dot is complete.
  List<String> complete(String name) {
    if (name.endsWith(".")) {
      return List.of(name);
    }
    var names = new ArrayList<>(domains.stream().map(domain -> name + "." + domain).toList());
    names.add(name.chars().filter(c -> c == '.').count() >= dots ? 0 : names.size(), name);
    return names;
  }
}
