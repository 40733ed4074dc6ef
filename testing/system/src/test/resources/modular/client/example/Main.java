package example;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import java.util.List;

/// Writes and reads a key with mutual TLS. The arguments are the URL and the three PEM files.
final class Main {
  static void main(String[] args) {
    var options =
        ClientOptions.of(List.of(Endpoint.parse(args[0])))
            .withTls(TlsSettings.DEFAULT.withAuthorities(args[1]).withCertificate(args[2], args[3]))
            .withDialTimeout(Duration.ofMinutes(1))
            .withCallTimeout(Duration.ofMinutes(1))
            .withProxy("none");
    try (var client = ConcordClient.open(options)) {
      client.transact(tx -> {
        tx.put("greeting", "hello");
        return true;
      });
      KeyValue pair = client.kv().get(ByteString.copyFromUtf8("greeting")).orElseThrow();
      IO.println(pair.getValue().toStringUtf8());
    }
  }
}
