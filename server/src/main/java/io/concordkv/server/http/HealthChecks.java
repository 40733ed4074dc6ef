package io.concordkv.server.http;

import static io.concordkv.edge.health.KeyspaceHealth.DATA_CORRUPTION;
import static io.concordkv.edge.health.KeyspaceHealth.LINEARIZABLE_READ;
import static io.concordkv.edge.health.KeyspaceHealth.NON_LEARNER;
import static io.concordkv.edge.health.KeyspaceHealth.SERIALIZABLE_READ;

import io.concordkv.edge.health.KeyspaceHealth;
import io.concordkv.edge.metrics.HealthCounts;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.io.JsonStringEncoder;

/// The paths `/health`, `/livez` and `/readyz` of one keyspace. The last two run a list of named
/// checks; a path below them, such as `/readyz/data_corruption`, runs one.
///
/// @param remark the text that `/health` adds to a positive response, or an empty text
public record HealthChecks(KeyspaceHealth health, HealthCounts counts, Supplier<String> remark) {
  private static final String LIVE = "/livez";
  private static final String READY = "/readyz";
  private static final List<String> LIVE_CHECKS = List.of(SERIALIZABLE_READ);
  private static final List<String> READY_CHECKS =
      List.of(DATA_CORRUPTION, LINEARIZABLE_READ, NON_LEARNER, SERIALIZABLE_READ);

  /// Checks that run only at their own paths below `/readyz`.
  private static final List<String> OPTIONAL_CHECKS =
      List.of(KeyspaceHealth.PRIMARY, KeyspaceHealth.DISK_SPACE);

  /// For a keyspace beside the default one. Its problems are not those of the member, so no metric
  /// counts them.
  public static HealthChecks ofKeyspace(KeyspaceHealth health) {
    return new HealthChecks(health, new HealthCounts(), () -> "");
  }

  void answer(
      String method, String path, Map<String, List<String>> parameters, Consumer<HttpAnswer> then) {
    var excluded = parameters.getOrDefault("exclude", List.of());
    var names = named(path);
    if (names.isEmpty() && !path.equals("/health")) {
      then.accept(HttpAnswer.notFound());
    } else if (!method.equals("GET")) {
      then.accept(HttpAnswer.onlyGet());
    } else if (names.isEmpty()) {
      boolean serializable = parameters.getOrDefault("serializable", List.of()).contains("true");
      health.check(
          KeyspaceHealth.health(serializable, excluded),
          problem -> withSpace(problem.isEmpty(), space -> then.accept(summary(problem, space))));
    } else {
      var left = names.stream().filter(name -> !excluded.contains(name)).toList();
      boolean verbose = parameters.containsKey("verbose");
      var probe = path.startsWith(LIVE) ? "livez" : "readyz";
      run(
          probe,
          left,
          new TreeMap<>(),
          failures ->
              withSpace(
                  path.equals(READY) && (verbose || !failures.isEmpty()),
                  space -> then.accept(lines(left, failures, space, verbose))));
    }
  }

  /// Passes on the warning about the disk space. It is empty if there is none, or if it is not
  /// `wanted`.
  private void withSpace(boolean wanted, Consumer<String> then) {
    if (wanted) {
      // Other texts are errors of the check itself.
      health.check(
          KeyspaceHealth.DISK_SPACE, text -> then.accept(text.startsWith("disk_") ? text : ""));
    } else {
      then.accept("");
    }
  }

  private HttpAnswer summary(String problem, String space) {
    counts.health(problem.isEmpty());
    var reason =
        problem.isEmpty()
            ? Stream.of(space, remark.get())
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "))
            : problem;
    var json =
        "{\"health\":\"%s\",\"reason\":\"%s\"}"
            .formatted(problem.isEmpty(), reason.isEmpty() ? "" : escaped(reason));
    return problem.isEmpty() ? HttpAnswer.text(json) : HttpAnswer.error(503, json);
  }

  private static CharSequence escaped(String text) {
    var escaped = new StringBuilder();
    JsonStringEncoder.getInstance().quoteAsString(text, escaped);
    return escaped;
  }

  /// Returns the checks that `path` selects, or an empty list if `path` is no probe.
  private static List<String> named(String path) {
    if (path.equals(LIVE)) {
      return LIVE_CHECKS;
    }
    if (path.equals(READY)) {
      return READY_CHECKS;
    }
    var name = path.substring(path.lastIndexOf('/') + 1);
    var checks =
        switch (path.substring(0, path.length() - name.length())) {
          case LIVE + "/" -> LIVE_CHECKS;
          case READY + "/" -> READY_CHECKS;
          default -> List.<String>of();
        };
    return checks.contains(name)
            || (OPTIONAL_CHECKS.contains(name) && path.equals(READY + "/" + name))
        ? List.of(name)
        : List.of();
  }

  private void run(
      String probe,
      List<String> names,
      Map<String, String> failures,
      Consumer<Map<String, String>> then) {
    if (names.isEmpty()) {
      then.accept(failures);
      return;
    }
    var name = names.getFirst();
    health.check(
        name,
        failure -> {
          counts.check(probe, name, failure.isEmpty());
          if (!failure.isEmpty()) {
            failures.put(name, failure);
          }
          run(probe, names.subList(1, names.size()), failures, then);
        });
  }

  private static HttpAnswer lines(
      List<String> names, Map<String, String> failures, String space, boolean verbose) {
    var lines = new StringBuilder();
    for (var name : names) {
      var failure = failures.get(name);
      lines.append(
          failure == null ? "[+]" + name + " ok\n" : "[-]" + name + " failed: " + failure + "\n");
    }
    lines.append(
        space.isEmpty() ? "" : "[!]" + KeyspaceHealth.DISK_SPACE + " warning: " + space + "\n");
    if (!failures.isEmpty()) {
      return HttpAnswer.error(503, lines.toString());
    }
    return HttpAnswer.text((verbose ? lines : "") + "ok\n");
  }
}
