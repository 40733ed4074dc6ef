package io.concordkv.cli.index;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.client.ClientException;
import io.concordkv.client.index.FieldConditions;
import io.concordkv.client.index.IndexClient;
import io.concordkv.client.index.IndexSearch;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.IndexField;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Base class of the commands for one index.
abstract class OfIndex extends ClientCommand {
  @Parameters(index = "0", paramLabel = "NAME", description = "name of the index")
  String name = "";

  @Spec private @Nullable CommandSpec command;

  IndexClient index() {
    return client().index(name);
  }

  QueryPrinter queryPrinter() {
    return new QueryPrinter(out(), wantsCsv() ? null : format());
  }

  /// Visits the given options in the order in which they were typed, which is that of the columns.
  ///
  /// @param visitor gets the name without dashes in upper case, and the value
  void inTypedOrder(List<String> options, BiConsumer<String, String> visitor) {
    var values = new HashMap<String, Iterator<String>>();
    for (var option :
        Objects.requireNonNull(command).commandLine().getParseResult().matchedOptions()) {
      var word = option.longestName().replace("-", "");
      if (options.contains(word)) {
        var typed = values.computeIfAbsent(word, _ -> option.originalStringValues().iterator());
        visitor.accept(word.toUpperCase(Locale.ROOT), typed.hasNext() ? typed.next() : "");
      }
    }
  }

  void awaitReady() {
    var bar = new ProgressBar(session().err(), "keys");
    var status =
        index()
            .awaitReady(now ->
                bar.show(Math.min(now.getIndexedKeys(), now.getTotalKeys()), now.getTotalKeys()));
    bar.end();
    queryPrinter()
        .done(status, "Index %s is ready with %d keys".formatted(name, status.getIndexedKeys()));
    if (status.getInvalidKeys() > 0) {
      session()
          .err()
          .printf(
              "Keys with a field that cannot be indexed: %d. List them with: concord index search %s --invalid%n",
              status.getInvalidKeys(), name);
    }
    if (status.getIndexedKeys() > 0) {
      warnOfEmptyFields();
    }
  }

  private void warnOfEmptyFields() {
    try {
      for (var path :
          index().describe().getIndexes(0).getFieldsList().stream()
              .map(IndexField::getPath)
              .distinct()
              .toList()) {
        var any = IndexSearch.all().where(FieldConditions.exists(path)).keysOnly().limit(1);
        if (index().search(any).getHitsCount() == 0) {
          session()
              .err()
              .printf(
                  "No key has a usable value for the field %s. Check its path, its case and its type%n",
                  ShownText.of(path));
        }
      }
    } catch (ClientException e) {
      session().err().println("The fields were not checked for values: " + e.getMessage());
    }
  }
}
