import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Translates the `.proto` files into a TypeScript module: a type for each message, the request and
/// response of each method, and the table of fields that `api/codec.ts` needs to convert JSON.
///
/// The types of `concordkv.v1` are in the namespace `v1`, all others in `etcd`.
final class ProtoSchema {
  private static final Pattern TOKEN =
      Pattern.compile("//[^\\n]*|/\\*(?s:.*?)\\*/|\"[^\"]*\"|[\\w.]+|\\S");

  /// @param shape `one`, `optional`, `list` or `map`
  private record Field(String name, String type, String shape) {}

  private record Method(String name, String space, String request, String response) {}

  private final Map<String, List<Field>> messages = new TreeMap<>();
  private final Map<String, List<String>> enums = new TreeMap<>();
  private final List<Method> methods = new ArrayList<>();
  private final Deque<String> tokens = new ArrayDeque<>();

  static String translate(Path directory) throws IOException {
    var schema = new ProtoSchema();
    try (var files = Files.walk(directory)) {
      for (var file : files.filter(path -> path.toString().endsWith(".proto")).sorted().toList()) {
        var text = Files.readString(file);
        TOKEN.matcher(text).results().map(token -> token.group())
            .filter(token -> !token.startsWith("/"))
            .forEach(schema.tokens::add);
        schema.parseBlock(text.contains("package concordkv.v1;") ? "v1." : "etcd.", null, "one");
      }
    }
    return schema.module();
  }

  /// Parses up to the end of the block or file. `scope` is the prefix of the names declared there.
  private void parseBlock(String scope, List<Field> fields, String shape) {
    for (var word = tokens.poll(); word != null && !word.equals("}"); word = tokens.poll()) {
      switch (word) {
        case ";" -> {}
        case "syntax", "package", "import", "option", "reserved" -> until(";");
        case "message" -> {
          var name = scope + until("{").getFirst();
          messages.put(name, new ArrayList<>());
          parseBlock(name + "_", messages.get(name), "one");
        }
        case "oneof" -> {
          until("{");
          parseBlock(scope, fields, "optional");
        }
        case "enum" -> {
          var name = scope + until("{").getFirst();
          var values = String.join(" ", until("}")).split(";");
          enums.put(name, new ArrayList<>());
          for (var value : values) {
            if (value.matches(" ?\\w+ = .*")) {
              enums.get(name).add(value.strip().split(" ")[0]);
            }
          }
        }
        case "service" -> parseService(scope, until("{").getFirst());
        case "map" -> {
          var parts = until(";");
          fields.add(new Field(parts.get(5), parts.get(3), "map"));
        }
        case "repeated", "optional" -> {
          var parts = until(";");
          fields.add(
              new Field(parts.get(1), parts.get(0), word.equals("repeated") ? "list" : word));
        }
        default -> fields.add(new Field(until(";").getFirst(), word, shape));
      }
    }
  }

  private void parseService(String space, String service) {
    while (tokens.remove().equals("rpc")) {
      var name = until("(").getFirst();
      methods.add(
          new Method(service + "/" + name, space, until(")").getLast(), until(")").getLast()));
      if (tokens.remove().equals("{")) {
        until("}");
      }
    }
  }

  private List<String> until(String end) {
    var words = new ArrayList<String>();
    for (var word = tokens.remove(); !word.equals(end); word = tokens.remove()) {
      words.add(word);
    }
    return words;
  }

  /// Returns the TypeScript type of `type`, as it is written within `scope`.
  private String resolve(String scope, String type) {
    if (type.equals("bytes")) {
      return "Uint8Array";
    } else if (type.matches("string|bool")) {
      return type.replace("bool", "boolean");
    } else if (type.matches("([us]?int|s?fixed)(32|64)|float|double")) {
      return type.endsWith("64") ? "bigint" : "number";
    }
    var local = type.replaceFirst("^\\.?([a-z]\\w*\\.)+", "");
    if (!local.equals(type)) {
      return (type.contains("concordkv.") ? "v1." : "etcd.") + local.replace('.', '_');
    }
    for (var outer = scope; !outer.isEmpty(); outer = outer.replaceFirst("[^._]+[._]$", "")) {
      var name = outer + local.replace('.', '_');
      if (messages.containsKey(name) || enums.containsKey(name)) {
        return name;
      }
    }
    throw new IllegalArgumentException("unknown type " + type + " in " + scope);
  }

  private String module() {
    var types = new StringBuilder("// Generated from the .proto files by ProtoSchema.java.\n");
    var tables = new StringBuilder("export const firstValues: Record<string, string> = {\n");
    enums.forEach((name, values) -> {
      declare(types, name, "type %s = \"" + String.join("\" | \"", values) + "\";");
      tables.append("  \"%s\": \"%s\",\n".formatted(name, values.getFirst()));
    });
    tables.append("};\nexport const messages: Record<string, [string, string, string][]> = {\n");
    messages.forEach((name, fields) -> {
      var members = new StringBuilder();
      tables.append("  \"%s\": [".formatted(name));
      for (var field : fields) {
        var type = resolve(name + "_", field.type());
        var shape =
            field.shape().equals("one") && messages.containsKey(type) ? "optional" : field.shape();
        var form =
            switch (shape) {
              case "list" -> "%s: %s[]; ";
              case "map" -> "%s: Record<string, %s>; ";
              case "optional" -> "%s?: %s; ";
              default -> "%s: %s; ";
            };
        members.append(form.formatted(field.name(), type));
        tables.append("[\"%s\", \"%s\", \"%s\"], ".formatted(field.name(), type, shape));
      }
      declare(types, name, "interface %s { " + members + "}");
      tables.append("],\n");
    });
    types.append("export interface Methods {\n");
    tables.append("};\nexport const methods: Record<keyof Methods, [string, string]> = {\n");
    for (var method : methods) {
      var request = resolve(method.space(), method.request());
      var response = resolve(method.space(), method.response());
      types.append("  \"%s\": [%s, %s];\n".formatted(method.name(), request, response));
      tables.append("  \"%s\": [\"%s\", \"%s\"],\n".formatted(method.name(), request, response));
    }
    return types + "}\n" + tables + "};\n";
  }

  private static void declare(StringBuilder types, String name, String form) {
    var parts = name.split("\\.");
    types.append("export declare namespace %s { %s }\n".formatted(parts[0], form.formatted(parts[1])));
  }
}
