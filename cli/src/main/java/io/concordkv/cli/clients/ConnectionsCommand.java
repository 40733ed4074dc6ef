package io.concordkv.cli.clients;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.proto.v1.ConnectionState;
import io.concordkv.proto.v1.ListConnectionsRequest;
import io.concordkv.proto.v1.ListConnectionsRequest.Order;
import io.concordkv.proto.v1.ListConnectionsResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Lists and closes the connections of clients.
@Command(
    name = "connections",
    description = "List the connections of clients to all members",
    subcommands = ConnectionsCommand.Close.class,
    footer = {"", "`from` names a member that forwards its clients' requests."})
public final class ConnectionsCommand extends ListCommand {
  /// Connections belong to the cluster, whatever `--keyspace` selects.
  private static final String DEFAULT = "default";

  @Option(
      names = "--contains",
      paramLabel = "TEXT",
      description = "Only connections with this text in their address, user or user agent")
  private String contains = "";

  @Option(
      names = "--sort-by",
      paramLabel = "ORDER",
      description = "streams (default), calls or age")
  private String order = "streams";

  @Override
  public void run() {
    var request =
        ListConnectionsRequest.newBuilder()
            .setContains(contains)
            .setOrder(choice("--sort-by", order, Order.STREAMS, Order.CALLS, Order.AGE));
    var inspection =
        session().client(options().client(session()).withKeyspace(DEFAULT)).inspection();
    var all = ListConnectionsResponse.newBuilder();
    while (wanted(all.getConnectionsCount()) > 0) {
      var page =
          inspection.connections(request.setLimit(wanted(all.getConnectionsCount())).build());
      all.mergeFrom(page).setMore(page.getMore());
      if (!page.getMore() || page.getConnectionsCount() == 0) {
        break;
      }
      request.setAfter(page.getConnectionsList().getLast());
    }
    print(
        all.build(),
        List.of(
            "id",
            "client",
            "from",
            "member",
            "user",
            "protocol",
            "streams",
            "calls",
            "age",
            "agent"),
        all.getConnectionsList().stream().map(ConnectionsCommand::row).toList());
    requireAll(all.getSilentList());
  }

  private static List<Object> row(ConnectionState connection) {
    return List.of(
        connection.getId(),
        connection.getClient().getAddress(),
        connection.getFromMember(),
        connection.getMember(),
        connection.getClient().getUser(),
        connection.getProtocol() + (connection.getTls() ? "+TLS" : ""),
        connection.getStreams(),
        connection.getCalls(),
        age(connection.getAgeMillis()),
        connection.getClient().getUserAgent());
  }

  @Command(
      name = "close",
      description = "Close a connection with all its calls",
      footer = {"", "The client may connect again."})
  static final class Close extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "As `concord connections` prints it")
    private String id = "";

    @Override
    public void run() {
      session()
          .client(options().client(session()).withKeyspace(DEFAULT))
          .inspection()
          .closeConnection(id);
      out().line(format() == OutputFormat.JSON ? "{}" : "connection " + id.strip() + " closed");
    }
  }
}
