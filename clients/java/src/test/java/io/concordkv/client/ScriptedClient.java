package io.concordkv.client;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/// The base of tests with one client of one [ScriptedMember].
@Timeout(60)
abstract class ScriptedClient {
  final ScriptedMember member = new ScriptedMember();
  final ConcordClient client = ConcordClient.open(member.options());

  @AfterEach
  void close() {
    client.close();
    member.close();
  }
}
