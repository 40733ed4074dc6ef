package io.concordkv.bench.process;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/// Figures from the page `/metrics` of a member of ConcordKV or etcd. A missing figure is NaN.
///
/// @param allocatedBytes heap memory that the process has allocated since its start
public record ScrapedMetrics(boolean leader, double cpuSeconds, double allocatedBytes) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /// Reads the page at a client URL. If the member does not serve it there, all figures are NaN.
  public static ScrapedMetrics read(URI member, TlsSettings tls) {
    return parse(page(member, tls));
  }

  /// The page at a client URL; empty if the member is unreachable.
  public static String page(URI member, TlsSettings tls) {
    var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    if (member.getScheme().equals("https")) {
      builder.sslContext(TlsContext.client(tls, member.getHost(), false, _ -> {}).java());
    }
    var request = HttpRequest.newBuilder(member.resolve("/metrics")).timeout(TIMEOUT).build();
    try (var client = builder.build()) {
      return client.send(request, BodyHandlers.ofString()).body();
    } catch (IOException unavailable) {
      return "";
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  public static ScrapedMetrics parse(String page) {
    double allocated = value(page, "concord_heap_allocated_bytes_total");
    return new ScrapedMetrics(
        value(page, "etcd_server_is_leader") == 1,
        value(page, "process_cpu_seconds_total"),
        Double.isNaN(allocated) ? value(page, "go_memstats_alloc_bytes_total") : allocated);
  }

  /// The sum of a metric over all its labels.
  public static double value(String page, String name) {
    return page.lines()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum)
        .orElse(Double.NaN);
  }
}
