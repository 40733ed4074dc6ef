package io.concordkv.sim.cluster;

import io.concordkv.base.Check;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Input of a run: a seed and overrides of the choices that follow from it. One command line holds
/// all of it and repeats the run.
///
/// @param nodes number of nodes, or 0 if the seed chooses it
/// @param clients number of clients, or -1 if the seed chooses it
/// @param chaos duration of the fault injection
/// @param keep numbers of the faults to inject, or null for all
/// @param on toggles that are on whatever the seed draws. They exclude the toggles that cannot be
///   combined with them
/// @param off toggles that the seed may not switch on
/// @param beyond whether damage is unbounded, so that only wrong responses count as failures, not
///   missing ones
public record RunSetup(
    long seed,
    int nodes,
    int clients,
    Duration chaos,
    @Nullable Set<Integer> keep,
    Set<SwarmToggle> on,
    Set<SwarmToggle> off,
    boolean beyond) {
  private static final long DEFAULT_SECONDS = 30;

  public RunSetup {
    keep = keep == null ? null : new TreeSet<>(keep);
    on = on.isEmpty() ? EnumSet.noneOf(SwarmToggle.class) : EnumSet.copyOf(on);
    off = off.isEmpty() ? EnumSet.noneOf(SwarmToggle.class) : EnumSet.copyOf(off);
  }

  public static RunSetup of(long seed, int nodes, Duration chaos) {
    return new RunSetup(seed, nodes, -1, chaos, null, Set.of(), Set.of(), false);
  }

  /// Parses settings in the format of [#command()], without the seed.
  public static RunSetup parse(long seed, List<String> words) {
    var values = new TreeMap<String, String>();
    for (var word : words) {
      var pair = word.split("=", 2);
      Check.that(pair.length == 2, "a setting is NAME=VALUE");
      if (!pair[1].isBlank()) {
        values.put(pair[0], pair[1]);
      }
    }
    var keep = values.get("KEEP");
    return new RunSetup(
        seed,
        Integer.parseInt(values.getOrDefault("NODES", "0")),
        Integer.parseInt(values.getOrDefault("CLIENTS", "-1")),
        Duration.ofMillis(
            (long)
                (1000 * Double.parseDouble(values.getOrDefault("SECONDS", "" + DEFAULT_SECONDS)))),
        keep == null ? null : numbers(keep),
        toggles(values.getOrDefault("ON", "")),
        toggles(values.getOrDefault("OFF", "")),
        values.getOrDefault("BEYOND", "0").equals("1"));
  }

  private static Set<Integer> numbers(String text) {
    var numbers = new TreeSet<Integer>();
    for (var part : text.split(",", -1)) {
      if (!part.equals("none")) {
        numbers.add(Integer.valueOf(part));
      }
    }
    return numbers;
  }

  private static Set<SwarmToggle> toggles(String text) {
    var toggles = EnumSet.noneOf(SwarmToggle.class);
    for (var name : text.split(",", -1)) {
      if (!name.isEmpty()) {
        toggles.add(SwarmToggle.valueOf(name.toUpperCase(Locale.ROOT)));
      }
    }
    return toggles;
  }

  public boolean keeps(int fault) {
    return keep == null || keep.contains(fault);
  }

  public RunSetup withNodes(int nodes) {
    return new RunSetup(seed, nodes, clients, chaos, keep, on, off, beyond);
  }

  public RunSetup withClients(int clients) {
    return new RunSetup(seed, nodes, clients, chaos, keep, on, off, beyond);
  }

  public RunSetup withChaos(Duration chaos) {
    return new RunSetup(seed, nodes, clients, chaos, keep, on, off, beyond);
  }

  public RunSetup keeping(Set<Integer> faults) {
    return new RunSetup(seed, nodes, clients, chaos, faults, on, off, beyond);
  }

  public RunSetup with(SwarmToggle toggle) {
    var more = EnumSet.of(toggle);
    more.addAll(on);
    return new RunSetup(seed, nodes, clients, chaos, keep, more, off, beyond);
  }

  public RunSetup without(SwarmToggle toggle) {
    var more = EnumSet.of(toggle);
    more.addAll(off);
    return new RunSetup(seed, nodes, clients, chaos, keep, on, more, beyond);
  }

  /// Returns the command line that repeats the run.
  public String command() {
    var line = new StringBuilder("make sim SEEDS=" + seed);
    line.append(" NODES=").append(nodes);
    line.append(" SECONDS=").append(chaos.toMillis() / 1000.0);
    if (clients >= 0) {
      line.append(" CLIENTS=").append(clients);
    }
    if (keep != null) {
      line.append(" KEEP=").append(keep.isEmpty() ? "none" : join(keep));
    }
    if (!on.isEmpty()) {
      line.append(" ON=").append(join(on).toLowerCase(Locale.ROOT));
    }
    if (!off.isEmpty()) {
      line.append(" OFF=").append(join(off).toLowerCase(Locale.ROOT));
    }
    return line.append(beyond ? " BEYOND=1" : "").toString();
  }

  private static String join(Set<?> things) {
    return things.stream().map(Object::toString).collect(Collectors.joining(","));
  }
}
