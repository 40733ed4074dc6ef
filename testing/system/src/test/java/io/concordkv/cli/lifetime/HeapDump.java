package io.concordkv.cli.lifetime;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Finds the holders of objects in this process. It reads a heap dump in the HPROF format, and
/// follows the strong references from the roots, breadth first.
final class HeapDump {
  private static final int INSTANCE = 0x21;
  private static final int OBJECT_ARRAY = 0x22;
  private static final int REFERENCE = 2;

  /// The size of a value, by the code of its type.
  private static final int[] VALUE_BYTES = {0, 0, 8, 0, 1, 2, 4, 8, 1, 2, 4, 8};

  private final ByteBuffer in;
  private final Map<Long, String> texts = new HashMap<>();
  private final Map<Long, String> classNames = new HashMap<>();
  private final Map<Long, Layout> layouts = new HashMap<>();
  private final Map<Long, Integer> unvisitedOffsets = new HashMap<>();
  private final ArrayDeque<Link> queue = new ArrayDeque<>();
  private final List<Link> stackRoots = new ArrayList<>();
  private final Map<String, List<Link>> instances = new HashMap<>();

  private record Field(String name, int type) {}

  private record Layout(long superclass, List<Field> fields) {}

  /// The last reference of a path to `object`.
  private record Link(@Nullable Link previous, String field, long object) {}

  private HeapDump(ByteBuffer in) {
    this.in = in;
    readRecords();
    search();
    // A path from a static field tells more than one from a variable without a name.
    queue.addAll(stackRoots);
    search();
  }

  static HeapDump take() {
    try {
      var file = Files.createTempDirectory("heap").resolve("live.hprof");
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
          .dumpHeap(file.toString(), true);
      try (var channel = FileChannel.open(file)) {
        return new HeapDump(channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size()));
      } finally {
        Files.delete(file);
        Files.delete(requireNonNull(file.getParent()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Counts the instances of classes by their shortest path, which starts with the nearest holder.
  /// It leaves out those that another of these instances holds.
  Map<String, Integer> holders(Set<String> classes) {
    var wanted = new IdentityHashMap<Link, String>();
    for (var name : classes) {
      instances.getOrDefault(name, List.of()).forEach(link -> wanted.put(link, name));
    }
    var paths = new TreeMap<String, Integer>();
    wanted.forEach((link, name) -> {
      var holder = link.previous;
      while (holder != null && !wanted.containsKey(holder)) {
        holder = holder.previous;
      }
      if (holder == null) {
        paths.merge(name + " in " + path(link), 1, Integer::sum);
      }
    });
    return paths;
  }

  private static String path(Link last) {
    var fields = new ArrayList<String>();
    for (var link = last; link != null; link = link.previous) {
      if (link.previous == null || !(link.field.isEmpty() || link.field.startsWith("java/util/"))) {
        fields.add(link.field.replaceAll("^([a-z0-9]+/)+|[+/]0x\\p{XDigit}+", ""));
      }
    }
    return String.join(" < ", fields);
  }

  private void readRecords() {
    skip("JAVA PROFILE 1.0.2".length() + 1 + 4 + 8);
    while (in.hasRemaining()) {
      int tag = in.get();
      int length = skip(4).getInt();
      int end = in.position() + length;
      switch (tag) {
        case 0x01 ->
            texts.put(in.getLong(), UTF_8.decode(in.slice(in.position(), length - 8)).toString());
        case 0x02 ->
            classNames.put(skip(4).getLong(), requireNonNull(texts.get(skip(4).getLong())));
        case 0x0c, 0x1c -> {
          while (in.position() < end) {
            readHeapItem();
          }
        }
        default -> {}
      }
      in.position(end);
    }
  }

  private void readHeapItem() {
    int offset = in.position();
    int tag = Byte.toUnsignedInt(in.get());
    long id = in.getLong();
    switch (tag) {
      case 0x05, 0x07, 0xff -> readRoot(id, 0);
      case 0x04, 0x06 -> readRoot(id, 4);
      case 0x01, 0x02, 0x03, 0x08 -> readRoot(id, 8);
      case 0x20 -> readClass(id);
      case INSTANCE -> {
        unvisitedOffsets.put(id, offset);
        skip(skip(12).getInt());
      }
      case OBJECT_ARRAY -> {
        unvisitedOffsets.put(id, offset);
        skip(8 + 8 * skip(4).getInt());
      }
      case 0x23 -> skip(skip(4).getInt() * VALUE_BYTES[in.get()]);
      default -> throw new IllegalStateException("unknown item in a heap dump: " + tag);
    }
  }

  private void readRoot(long id, int detailBytes) {
    stackRoots.add(new Link(null, "a thread", id));
    skip(detailBytes);
  }

  private void readClass(long id) {
    long superclass = skip(4).getLong();
    // Five ids, the size of an instance, and the constant pool, which HotSpot leaves empty.
    skip(5 * 8 + 4 + 2);
    for (int statics = in.getChar(); statics > 0; statics--) {
      readValue(null, readField(id));
    }
    var fields = new ArrayList<Field>();
    for (int count = in.getChar(); count > 0; count--) {
      fields.add(readField(id));
    }
    layouts.put(id, new Layout(superclass, fields));
  }

  private Field readField(long owner) {
    return new Field(classNames.get(owner) + "." + texts.get(in.getLong()), in.get());
  }

  private void readValue(@Nullable Link holder, Field field) {
    if (field.type != REFERENCE || field.name.startsWith("java/lang/ref/Reference.")) {
      skip(VALUE_BYTES[field.type]);
      return;
    }
    long object = in.getLong();
    if (object != 0) {
      queue.add(new Link(holder, field.name, object));
    }
  }

  private void search() {
    for (var link = queue.poll(); link != null; link = queue.poll()) {
      var offset = unvisitedOffsets.remove(link.object);
      if (offset != null) {
        in.position(offset + 1 + 8 + 4);
        if (in.get(offset) == INSTANCE) {
          visitInstance(link);
        } else {
          visitArray(link);
        }
      }
    }
  }

  private void visitInstance(Link link) {
    long type = in.getLong();
    skip(4);
    var name = requireNonNull(classNames.get(type)).replace('/', '.');
    instances.computeIfAbsent(name, _ -> new ArrayList<>()).add(link);
    for (var layout = layouts.get(type); layout != null; layout = layouts.get(layout.superclass)) {
      layout.fields.forEach(field -> readValue(link, field));
    }
  }

  private void visitArray(Link link) {
    int length = in.getInt();
    skip(8);
    var element = new Field("", REFERENCE);
    for (int i = 0; i < length; i++) {
      readValue(link, element);
    }
  }

  private ByteBuffer skip(int bytes) {
    return in.position(in.position() + bytes);
  }
}
