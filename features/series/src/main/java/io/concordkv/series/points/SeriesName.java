package io.concordkv.series.points;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.proto.v1.SeriesPoints;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The identity of a series: its name and labels. Labels with an empty value are left out.
public record SeriesName(String name, Map<String, String> labels) {
  /// The label that stands for the name in selectors and in Prometheus.
  public static final String NAME_LABEL = "__name__";

  /// The order of UTF-8.
  public static final Comparator<String> LABEL_ORDER = SeriesName::compareText;

  private static final int VERSION = 1;
  static final int MAX_NAME_CHARACTERS = 255;
  private static final int MAX_LABELS = 128;
  private static final int MAX_CHARACTERS = 8192;

  /// Fails with `BAD_SERIES` beyond a limit.
  public SeriesName {
    if (name.isEmpty() || name.length() > MAX_NAME_CHARACTERS) {
      throw invalid("a series needs a name of 1 to 255 characters");
    }
    var entries = new ArrayList<>(labels.entrySet());
    long characters = 0;
    for (var each : entries) {
      characters += each.getKey().length() + each.getValue().length();
    }
    if (labels.size() > MAX_LABELS || characters > MAX_CHARACTERS) {
      throw invalid(name + " may have at most 128 labels with 8,192 characters in all");
    }
    if (labels.containsKey("") || labels.containsKey(NAME_LABEL)) {
      throw invalid("each label of " + name + " needs a name other than " + NAME_LABEL);
    }
    var sorted = new LinkedHashMap<String, String>();
    entries.sort(Map.Entry.comparingByKey(LABEL_ORDER));
    for (var each : entries) {
      if (!each.getValue().isEmpty()) {
        sorted.put(each.getKey(), each.getValue());
      }
    }
    labels = Collections.unmodifiableMap(sorted);
  }

  /// The orders of UTF-16 and UTF-8 differ only at surrogates.
  private static int compareText(String one, String other) {
    for (int i = 0; i < Math.min(one.length(), other.length()); i++) {
      if (Character.isSurrogate(one.charAt(i)) || Character.isSurrogate(other.charAt(i))) {
        return Bytes.of(one).compareTo(Bytes.of(other));
      } else if (one.charAt(i) != other.charAt(i)) {
        return one.charAt(i) - other.charAt(i);
      }
    }
    return one.length() - other.length();
  }

  public static SeriesName of(SeriesPoints series) {
    return new SeriesName(series.getName(), series.getLabelsMap());
  }

  /// The series with these labels, of which [#NAME_LABEL] is its name.
  public static SeriesName of(List<Map.Entry<String, String>> all) {
    var labels = new LinkedHashMap<String, String>();
    for (var each : all) {
      if (labels.put(each.getKey(), each.getValue()) != null) {
        throw invalid("a series has the label %.100s twice".formatted(each.getKey()));
      }
    }
    return new SeriesName(Objects.requireNonNullElse(labels.remove(NAME_LABEL), ""), labels);
  }

  /// The error for a wrong request.
  public static ConcordException invalid(String reason) {
    return new ConcordException(
        ErrorCode.BAD_SERIES, ErrorCode.BAD_SERIES.message() + ": " + reason);
  }

  /// The value of a label; empty if the series lacks it.
  String value(String label) {
    return label.equals(NAME_LABEL) ? name : labels.getOrDefault(label, "");
  }

  /// A message without points.
  public SeriesPoints.Builder message() {
    return SeriesPoints.newBuilder().setName(name).putAllLabels(labels);
  }

  /// Computes the keys of the series.
  public SeriesKeys keys() {
    return SeriesKeys.ofIdentity(encode());
  }

  public Bytes encode() {
    var out = new ByteWriter().u8(VERSION).text(name).varint(labels.size());
    labels.forEach((label, value) -> out.text(label).text(value));
    return out.finish();
  }

  /// Fails with `FOREIGN_SERIES_KEY` for a value that [#encode] has not made.
  public static SeriesName decode(Bytes key, Bytes value) {
    try {
      var in = com.google.protobuf.CodedInputStream.newInstance(value.toByteBuffer());
      if (in.readRawByte() == VERSION) {
        var name = in.readString();
        var labels = new HashMap<String, String>();
        for (int left = Math.min(in.readUInt32(), MAX_LABELS); left > 0; left--) {
          labels.put(in.readString(), in.readString());
        }
        if (in.isAtEnd()) {
          return new SeriesName(name, labels);
        }
      }
    } catch (IOException | ConcordException _) {
      // The error below names the key.
    }
    throw SeriesKeys.foreign(key);
  }
}
