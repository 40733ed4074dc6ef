package io.concordkv.cli.index;

import io.concordkv.client.index.IndexSearch;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.SearchResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Prints the keys that match a query.
@Command(
    name = "search",
    description = "Print matching keys; -w table and -w csv show the declared fields")
final class IndexSearchCommand extends OfIndexQuery {
  private static final int DEFAULT_HITS = 10;
  private static final int PAGE_HITS = 500;

  @Option(
      names = "--order",
      paramLabel = "FIELD[:desc]",
      description = "order by a field, $key or $score")
  List<String> orders = new ArrayList<>();

  @Option(
      names = "--nearest",
      paramLabel = "FIELD:LAT,LON",
      description = "order by the distance from a point")
  List<String> points = new ArrayList<>();

  @Option(
      names = "--limit",
      paramLabel = "10",
      description = "the number of hits; with --all, the size of a page")
  int limit;

  @Option(names = "--all", description = "all hits; by key unless an order is given")
  boolean all;

  @Option(names = "--highlight", description = "print the matching passages instead of the values")
  boolean highlight;

  @Option(names = "--keys-only", description = "omit the values")
  boolean keysOnly;

  @Option(
      names = {"--count", "--count-only"},
      description = "print only the number of hits")
  boolean countOnly;

  @Override
  public void run() {
    var printer = queryPrinter();
    var request = SearchRequest.newBuilder().setQuery(query());
    if (countOnly) {
      long count =
          index()
              .search(new IndexSearch(request.build()).limit(1).keysOnly().withCount())
              .getCount();
      printer.done(SearchResponse.newBuilder().setCount(count).build(), Long.toString(count));
      return;
    }
    inTypedOrder(
        List.of("order", "nearest"),
        (option, value) ->
            request.addOrder(
                option.equals("ORDER") ? QuerySyntax.order(value) : QuerySyntax.nearest(value)));
    if (all && request.getOrderCount() == 0) {

      request.addOrderBuilder().setField("$key");
    }
    boolean columns = printer.hasColumns();
    request
        .setLimit(limit != 0 ? limit : all ? PAGE_HITS : DEFAULT_HITS)
        .setHighlight(highlight && !columns)
        .setFields(columns && !keysOnly)
        .setKeysOnly(keysOnly || columns)
        .setCount(!all);
    var hits =
        new HitPrinter(
            printer, request.build(), request.getFields() ? declaredFields() : List.of());
    SearchResponse page;
    do {
      page = index().search(new IndexSearch(request.build()));
      hits.print(page);
      // A page of large values ends before its limit.
      request
          .setAfter(page.getNext())
          .setLimit(request.getLimit() - (all ? 0 : page.getHitsCount()));
    } while (request.getLimit() > 0 && !page.getNext().isEmpty());
    printer.endRows();
    if (!page.getNext().isEmpty() && limit == 0) {
      out().flush();
      session()
          .err()
          .printf("%d of %d hits: --limit or --all print more%n", DEFAULT_HITS, page.getCount());
    }
  }
}
