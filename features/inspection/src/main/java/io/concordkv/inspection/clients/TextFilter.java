package io.concordkv.inspection.clients;

import io.concordkv.proto.v1.ClientIdentity;
import java.util.Locale;

/// Finds a text in the rows of a list, in any letter case. The empty text matches all.
record TextFilter(String text) {
  TextFilter {
    text = text.toLowerCase(Locale.ROOT);
  }

  boolean matches(String field) {
    return text.isEmpty() || field.toLowerCase(Locale.ROOT).contains(text);
  }

  boolean matches(ClientIdentity client) {
    return matches(client.getAddress())
        || matches(client.getUser())
        || matches(client.getUserAgent());
  }
}
