package io.concordkv.junit;

import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.member.process.RunningServer;
import java.util.List;
import java.util.Map;

/// Starts a member in this process. Only this class needs the module `member`.
final class MemberInProcess {
  private MemberInProcess() {}

  static AutoCloseable start(List<String> flags) {
    var log = System.getLogger(MemberInProcess.class.getName());
    return RunningServer.start(
        ServerOptions.of(ServerSettings.of(flags, Map.of(), List.of()), ""),
        failure ->
            log.log(System.Logger.Level.ERROR, "the server of the tests has failed", failure),
        expulsion -> {});
  }
}
