package io.concordkv.cli.clients;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.v1.ListWatchersRequest;
import io.concordkv.proto.v1.ListWatchersRequest.Grouping;
import io.concordkv.proto.v1.ListWatchersRequest.Order;
import io.concordkv.proto.v1.ListWatchersResponse;
import io.concordkv.proto.v1.WatcherGroup;
import io.concordkv.proto.v1.WatcherState;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Lists and cancels the watches of a keyspace.
@Command(
    name = "watchers",
    description = "List the watches of the keyspace at all members, lagging ones first",
    subcommands = WatchersCommand.Cancel.class,
    footer = {
      "",
      "A key with * is a prefix. `behind` counts revisions. No output: there is no watch."
    })
public final class WatchersCommand extends ListCommand {
  @Option(
      names = "--contains",
      paramLabel = "TEXT",
      description = "Only watches with this text in their key, address, user or user agent")
  private String contains = "";

  @Option(names = "--lagging", description = "Only watches that are behind")
  private boolean lagging;

  @Option(
      names = "--sort-by",
      paramLabel = "ORDER",
      description = "lag (default), events, age or key")
  private String order = "lag";

  @Option(
      names = "--group-by",
      paramLabel = "FIELD",
      description = "Count the watches of each client or range")
  private String grouping = "none";

  @Override
  public void run() {
    var request =
        ListWatchersRequest.newBuilder()
            .setContains(contains)
            .setOnlyLagging(lagging)
            .setOrder(choice("--sort-by", order, Order.LAG, Order.EVENTS, Order.AGE, Order.KEY))
            .setGroupBy(
                choice("--group-by", grouping, Grouping.CLIENT, Grouping.RANGE, Grouping.NONE));
    var all = pages(request);
    if (request.getGroupBy() == Grouping.NONE) {
      print(
          all,
          List.of(
              "id", "key", "behind", "events", "age", "user", "client", "through", "member",
              "shard"),
          all.getWatchersList().stream().map(WatchersCommand::row).toList());
    } else {
      boolean clients = request.getGroupBy() == Grouping.CLIENT;
      print(
          all,
          List.of(clients ? "client" : "key", "watches", "lagging", "behind", "events"),
          all.getGroupsList().stream().map(group -> row(group, clients)).toList());
      if (all.getMore()) {
        session().err().println("there are more groups: narrow the list with --contains");
      }
    }
    requireAll(all.getSilentList());
  }

  private ListWatchersResponse pages(ListWatchersRequest.Builder request) {
    var all = ListWatchersResponse.newBuilder();
    while (wanted(all.getWatchersCount()) > 0) {
      var page =
          client().inspection().watchers(request.setLimit(wanted(all.getWatchersCount())).build());
      all.mergeFrom(page).setMore(page.getMore());
      if (!page.getMore() || page.getWatchersCount() == 0) {
        break;
      }
      request.setAfter(page.getWatchersList().getLast());
    }
    return all.build();
  }

  private static List<Object> row(WatcherState watch) {
    return List.of(
        watch.getId(),
        range(watch.getKey(), watch.getRangeEnd()) + (watch.getTruncated() ? "..." : ""),
        watch.getRevisionsBehind(),
        watch.getEventsSent(),
        age(watch.getAgeMillis()),
        watch.getClient().getUser(),
        watch.getClient().getAddress(),
        watch.getThrough(),
        watch.getMember(),
        watch.getShard() == 0 ? "" : watch.getShard());
  }

  private static List<Object> row(WatcherGroup group, boolean ofClient) {
    return List.of(
        ofClient ? group.getClient().getAddress() : range(group.getKey(), group.getRangeEnd()),
        group.getWatchers(),
        group.getLagging(),
        group.getRevisionsBehind(),
        group.getEventsSent());
  }

  /// A key, `prefix*`, or `[from,to)`.
  private static String range(ByteString key, ByteString end) {
    var from = ByteText.decode(key.toByteArray());
    var to = ByteText.decode(end.toByteArray());
    if (end.isEmpty()) {
      return from;
    } else if (to.equals("\0")) {
      return from.equals("\0") ? "*" : "[" + from + ",)";
    }
    int last = key.size() - 1;
    boolean prefix =
        end.size() == key.size()
            && end.startsWith(key.substring(0, last))
            && end.byteAt(last) == (byte) (key.byteAt(last) + 1);
    return prefix ? from + "*" : "[" + from + "," + to + ")";
  }

  @Command(
      name = "cancel",
      description = "Cancel a watch",
      footer = {"", "Its client is told the reason, and may watch again."})
  static final class Cancel extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "As `concord watchers` prints it")
    private String id = "";

    @Override
    public void run() {
      client().inspection().cancelWatch(id);
      out().line(format() == OutputFormat.JSON ? "{}" : "watch " + id.strip() + " cancelled");
    }
  }
}
