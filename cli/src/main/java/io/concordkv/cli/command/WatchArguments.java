package io.concordkv.cli.command;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Arguments of a watch: a range of keys, and a program for each event after `--`.
final class WatchArguments {
  @Parameters(
      arity = "0..*",
      paramLabel = "key [end] [-- program argument...]",
      description = "end: end of the range, exclusive; program: started for each event")
  private List<String> arguments = List.of();

  @Option(names = "--prefix", description = "watch all keys with this prefix")
  private boolean prefix;

  @Option(
      names = "--rev",
      paramLabel = "revision",
      description = "first revision to print (default: the next one)")
  private long revision;

  @Option(names = "--prev-kv", description = "also print the previous key-value pairs")
  private boolean previous;

  @Option(names = "--progress-notify", description = "request periodic progress notifications")
  private boolean progress;

  /// Returns the program with its arguments, or an empty list.
  ///
  /// @param typed all words of the command line
  List<String> program(List<String> typed) {
    int mark = typed.indexOf("--");
    int words = mark < 0 ? 0 : Math.min(arguments.size(), typed.size() - mark - 1);
    if (mark >= 0 && words == 0) {
      throw ClientCommand.badArguments(
          "bad number of arguments (found separator --, but no commands)");
    }
    return arguments.subList(arguments.size() - words, arguments.size());
  }

  WatchCreateRequest request(int programWords, Map<String, String> environment) {
    var keys = keys(arguments.subList(0, arguments.size() - programWords), environment);
    if (keys.isEmpty() || keys.size() > 2) {
      throw ClientCommand.badArguments(
          "bad number of arguments: watch a key, or a key and the end of a range");
    }
    if (prefix && keys.size() > 1) {
      throw ClientCommand.badArguments("`range_end` and `--prefix` are mutually exclusive");
    }
    var range = EncodedRange.of(keys, prefix, false, "bad number of arguments");
    return WatchCreateRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.end())
        .setStartRevision(revision)
        .setPrevKv(previous)
        .setProgressNotify(progress)
        .build();
  }

  /// Returns the typed keys or those of the environment.
  private static List<String> keys(List<String> typed, Map<String, String> environment) {
    var key = environment.getOrDefault("ETCDCTL_WATCH_KEY", "");
    var end = environment.getOrDefault("ETCDCTL_WATCH_RANGE_END", "");
    if (key.isEmpty()) {
      if (!end.isEmpty()) {
        throw ClientCommand.badArguments(
            "ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=\"" + end + "\"");
      }
      return typed;
    }
    if (!typed.isEmpty()) {
      throw ClientCommand.badArguments(
          "bad number of arguments (found conflicting environment key ETCDCTL_WATCH_KEY)");
    }
    var keys = new ArrayList<>(List.of(key));
    if (!end.isEmpty()) {
      keys.add(end);
    }
    return keys;
  }
}
