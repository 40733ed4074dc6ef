package io.concordkv.cli.command;

import io.concordkv.cli.envfile.ClientDefaults;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.text.GoDurations;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.Credentials;
import io.concordkv.client.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// Options of every client command. They may stand before or after the name of the command.
public final class GlobalOptions {
  private static final String DEFAULT_ENDPOINTS = "127.0.0.1:2379";

  /// The environment of the command, for the options that commands read without passing it.
  private final Map<String, String> variables;

  private @Nullable String endpoints;
  private @Nullable String shellEndpoints;
  private @Nullable String shellKeyspace;

  public GlobalOptions() {
    this(Map.of());
  }

  GlobalOptions(Map<String, String> variables) {
    this.variables = variables;
  }

  @Option(
      names = {"--endpoints"},
      scope = ScopeType.INHERIT,
      paramLabel = "host:port,...",
      description = "client addresses; repeatable (also CONCORD_ENDPOINTS, ETCDCTL_ENDPOINTS)")
  void addEndpoints(@Nullable String more) {
    if (more != null) {
      endpoints = endpoints == null ? more : endpoints + "," + more;
    }
  }

  @Option(
      names = {"-w", "--write-out"},
      scope = ScopeType.INHERIT,
      paramLabel = "simple|json|fields|table|protobuf",
      description = "output format; queries also have csv")
  @Nullable String writeOut;

  // Without a fallback value, a switch after the command would invert the same one before it.
  @Option(
      names = "--hex",
      scope = ScopeType.INHERIT,
      fallbackValue = "true",
      description = "print bytes as hex")
  @Nullable Boolean hex;

  @Option(
      names = "--command-timeout",
      scope = ScopeType.INHERIT,
      paramLabel = "5s",
      description = "command timeout; does not apply to watch")
  @Nullable String commandTimeout;

  @Option(
      names = "--dial-timeout",
      scope = ScopeType.INHERIT,
      paramLabel = "2s",
      description = "connection timeout (default: the command timeout)")
  @Nullable String dialTimeout;

  @Option(
      names = "--user",
      scope = ScopeType.INHERIT,
      paramLabel = "name[:password]",
      description = "user name; prompts for the password if none is given")
  @Nullable String user;

  @Option(
      names = "--password",
      scope = ScopeType.INHERIT,
      paramLabel = "password",
      description = "password of that user")
  @Nullable String password;

  @Option(
      names = "--auth-jwt-token",
      scope = ScopeType.INHERIT,
      paramLabel = "token",
      description = "JWT to use instead of a user and password")
  @Nullable String token;

  @Option(
      names = "--keyspace",
      scope = ScopeType.INHERIT,
      paramLabel = "name",
      description = "keyspace to use (default: the one that the endpoints select)")
  @Nullable String keyspace;

  @Mixin final TlsFlags tls = new TlsFlags();

  @Mixin private final EtcdctlOptions others = new EtcdctlOptions();

  /// Returns these options as words of a command line.
  public List<String> asArguments() {
    var arguments = new ArrayList<String>();
    add(arguments, "--endpoints", givenEndpoints());
    add(arguments, "--keyspace", givenKeyspace());
    arguments.addAll(otherArguments());
    return arguments;
  }

  /// Passes these options to a line of the shell, whose own options replace them.
  ///
  /// @return the words to put in front of the line
  public List<String> passTo(GlobalOptions line) {
    line.shellEndpoints = givenEndpoints();
    line.shellKeyspace = givenKeyspace();
    return otherArguments();
  }

  private @Nullable String givenKeyspace() {
    return keyspace == null ? shellKeyspace : keyspace;
  }

  private @Nullable String givenEndpoints() {
    return endpoints == null ? shellEndpoints : endpoints;
  }

  private List<String> otherArguments() {
    var arguments = new ArrayList<String>();
    add(arguments, "--write-out", writeOut);
    add(arguments, "--command-timeout", commandTimeout);
    add(arguments, "--dial-timeout", dialTimeout);
    add(arguments, "--user", user);
    add(arguments, "--password", password);
    add(arguments, "--auth-jwt-token", token);
    tls.addTo(arguments);
    others.addTo(arguments);
    add(arguments, "--hex", TlsFlags.text(hex));
    return arguments;
  }

  static void add(List<String> arguments, String name, @Nullable String value) {
    if (value != null) {
      arguments.add(name + "=" + value);
    }
  }

  OutputFormat format(Map<String, String> environment) {
    return OutputFormat.parse(
        first(environment, writeOut, "WRITE_OUT", OutputFormat.SIMPLE.text()));
  }

  boolean wantsCsv(Map<String, String> environment) {
    return "csv".equalsIgnoreCase(first(environment, writeOut, "WRITE_OUT", ""));
  }

  public boolean hex() {
    return TlsFlags.isOn(variables, hex, "HEX", "false");
  }

  /// Returns the options of the client. It asks for the password of a user without one.
  public ClientOptions client(CommandSession session) {
    var environment = session.environment();
    var files = tls.settings(environment);
    var found = others.endpoints(environment, files != null);
    var command =
        duration("--command-timeout", first(environment, commandTimeout, "COMMAND_TIMEOUT", "5s"));
    var dial = duration("--dial-timeout", first(environment, dialTimeout, "DIAL_TIMEOUT", "0"));
    var options =
        ClientOptions.of(endpoints(found.isEmpty() ? addresses(environment) : found))
            .withDialTimeout(dial.isZero() ? command : dial)
            .withCallTimeout(command)
            .withCredentials(credentials(session))
            .withTls(files);
    var keyspace = selection(environment, givenKeyspace(), "KEYSPACE");
    if (!keyspace.isEmpty()) {
      options = options.withKeyspace(keyspace);
    }
    // Some commands open a client for each endpoint, which must then decide alike.
    return options.withEndpoints(options.endpoints().stream().map(options::protect).toList());
  }

  private String addresses(Map<String, String> environment) {
    var given = selection(environment, givenEndpoints(), "ENDPOINTS");
    return givenEndpoints() != null || !given.isEmpty()
        ? given
        : ClientDefaults.ofProgram().endpoints(environment).orElse(DEFAULT_ENDPOINTS);
  }

  /// Returns the flag or variable of an option whose default would select other data. It fails if
  /// `CONCORD_name` is empty; etcdctl's variables may be empty.
  private static String selection(
      Map<String, String> environment, @Nullable String flag, String name) {
    if (flag == null && "".equals(environment.get("CONCORD_" + name))) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "CONCORD_" + name + " is empty. Give it a value, or unset it");
    }
    return first(environment, flag, name, "");
  }

  /// Whether the user limits the time of a command. Some commands have a longer default.
  public boolean limitsCommands(Map<String, String> environment) {
    return !first(environment, commandTimeout, "COMMAND_TIMEOUT", "").isEmpty();
  }

  /// Returns the limit that the servers have for a request.
  ///
  /// @param otherwise result if the user names none
  public long maxRequestBytes(long otherwise) {
    long given = others.maxRequestBytes(variables);
    return given == 0 ? otherwise : given;
  }

  private Credentials credentials(CommandSession session) {
    var environment = session.environment();
    var signed = first(environment, token, "AUTH_JWT_TOKEN", "");
    return signed.isEmpty()
        ? credentials(
            first(environment, user, "USER", ""),
            first(environment, password, "PASSWORD", ""),
            name -> session.password(name, "Password: "))
        : new Credentials.Token(signed);
  }

  /// Returns the credentials for `name`, `name:password`, or a name with a separate password.
  ///
  /// @param user is empty for calls without a login
  /// @param question asks for the password of a user if none is given
  public static Credentials credentials(
      String user, String password, UnaryOperator<String> question) {
    int colon = password.isEmpty() ? user.indexOf(':') : -1;
    if (user.isEmpty()) {
      return Credentials.none();
    }
    if (colon == 0) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "the user name is missing: use --user=name:password");
    }
    if (colon > 0) {
      return new Credentials.Password(user.substring(0, colon), user.substring(colon + 1));
    }
    return new Credentials.Password(user, password.isEmpty() ? question.apply(user) : password);
  }

  /// Returns the flag, or else the variable `CONCORD_name`, or else `ETCDCTL_name`. As in etcdctl,
  /// an empty variable is unset.
  public static String first(
      Map<String, String> environment, @Nullable String flag, String name, String otherwise) {
    if (flag != null) {
      return flag;
    }
    return Stream.of("CONCORD_", "ETCDCTL_")
        .map(prefix -> environment.getOrDefault(prefix + name, ""))
        .filter(value -> !value.isEmpty())
        .findFirst()
        .orElse(otherwise);
  }

  /// Parses addresses between commas. etcdctl reads them as CSV, so each may be in quotes.
  public static List<Endpoint> endpoints(String text) {
    var endpoints =
        Arrays.stream(text.split(","))
            .map(part -> part.replaceFirst("^\"(.*)\"$", "$1"))
            .filter(part -> !part.isBlank())
            .toList();
    if (endpoints.isEmpty()) {
      throw new CommandFailure(
          ExitCode.BAD_CONNECTION, "no endpoint is given; try --endpoints=" + DEFAULT_ENDPOINTS);
    }
    try {
      return endpoints.stream().map(Endpoint::parse).toList();
    } catch (IllegalArgumentException e) {
      throw new CommandFailure(ExitCode.BAD_CONNECTION, String.valueOf(e.getMessage()));
    }
  }

  /// Parses `5s`, `200ms`, `1m30s`. A number without a unit means seconds.
  public static Duration duration(String option, String text) {
    try {
      return GoDurations.parse(text);
    } catch (IllegalArgumentException e) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "invalid argument \"" + text + "\" for \"" + option + "\" flag: " + e.getMessage());
    }
  }
}
