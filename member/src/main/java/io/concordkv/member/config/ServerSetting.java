package io.concordkv.member.config;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/// The settings of a node. The name of a setting is its flag and its key in the configuration file;
/// the environment variable has the same name in upper case with underscores. Names and meanings
/// follow etcd where etcd has the setting.
public enum ServerSetting {
  NAME("default", "name of this member, as in --initial-cluster"),
  DATA_DIR("", "data directory (default: data; NAME.etcd for bin/etcd)"),
  LISTEN_CLIENT_URLS("http://127.0.0.1:2379", "listen addresses for clients"),
  ADVERTISE_CLIENT_URLS(
      "", "client URLs that this member advertises (default: the listen addresses)"),
  KEYSPACE_DOMAIN("", "host names NAME.DOMAIN select the keyspace NAME"),
  KEYSPACE_LISTEN("", "listen addresses that select a keyspace: name=url,name=url"),
  LISTEN_PEER_URLS("http://127.0.0.1:2380", "listen addresses for other members"),
  PEER_TRANSPORT("tcp", "protocol between members, the same on all: tcp or grpc"),
  INITIAL_ADVERTISE_PEER_URLS(
      "", "peer URLs that this member advertises (default: the listen addresses)"),
  INITIAL_CLUSTER("", "initial members: name=url,name=url (default: only this one)"),
  INITIAL_CLUSTER_STATE(
      "new", "new: create a cluster; existing: join one; ignored once there is data"),
  INITIAL_CLUSTER_TOKEN("etcd-cluster", "distinguishes clusters whose members have the same URLs"),
  JOIN(
      "",
      "peer URLs of all members, or a DNS name for them: an empty member joins or replaces itself"),
  JOIN_SECRET_FILE("", "file with the secret that all members with --join share"),
  REJOIN_AFTER(
      "0s",
      "with --join: a removed member idles this long, then rejoins on its next start; 0: never"),
  SNAPSHOT_COUNT(
      "100000",
      "applied entries before the log is truncated; the state is flushed after half as many"),
  SNAPSHOT_CATCHUP_ENTRIES("5000", "entries kept in memory for slow members"),
  HEARTBEAT_INTERVAL("100", "heartbeat interval in milliseconds"),
  ELECTION_TIMEOUT("1000", "milliseconds without a leader before an election"),
  MAX_ROUND_TRIP(
      "0s", "round trip of the slowest link between members, such as 80ms; extends timeouts"),
  MAX_REQUEST_BYTES("1572864", "maximum size of a request in bytes"),
  MAX_TXN_OPS("128", "maximum number of operations in a transaction"),
  QUOTA_BACKEND_BYTES("0", "storage quota in bytes; 0 or less: none"),
  JOURNAL_BYTES("1073741824", "bytes of changes that a shard keeps for a slow backup or standby"),
  SNAPSHOT_BYTES_PER_SECOND(
      "134217728", "rate at which a member sends snapshots to all lagging replicas; 0: no limit"),
  AUTO_COMPACTION_MODE("periodic", "unit of --auto-compaction-retention: periodic or revision"),
  AUTO_COMPACTION_RETENTION("0", "history to keep: 5m, 24 (hours) or, by revision, 1000; 0: all"),
  CORRUPT_CHECK_TIME(
      "0s", "interval at which the leader compares the data of all members; 0: never"),
  COMPACT_HASH_CHECK_ENABLED("false", "compare the data of all members after a compaction"),
  COMPACT_HASH_CHECK_TIME(
      "1m", "interval at which the leader checks for a new compaction to verify"),
  INITIAL_CORRUPT_CHECK("false", "compare this member's data with its peers at startup"),
  FEATURE_GATES("", "features as Name=true,...: CompactHashCheck, InitialCorruptCheck"),
  WATCH_PROGRESS_NOTIFY_INTERVAL(
      "10m", "interval of progress notifications to idle watches that request them"),
  LISTEN_METRICS_URLS("", "additional addresses for /metrics, /health, /livez and /readyz only"),
  LISTEN_CLIENT_HTTP_URLS("", "additional addresses for HTTP clients"),
  ENABLE_GRPC_GATEWAY("true", "serve the API as JSON over HTTP, below /v3/"),
  ENABLE_CONSOLE("", "serve the web console at /console/ (default: true, but false for bin/etcd)"),
  CORS("none", "origins of the web pages that may call the gateway: https://a.example,... or *"),
  HOST_WHITELIST("*", "accepted host names of HTTP requests without TLS"),
  METRICS("basic", "basic, or extensive to add gRPC latency histograms"),
  ENABLE_PPROF("false", "explain at /debug/pprof how to profile the server"),
  WARNING_UNARY_REQUEST_DURATION("300ms", "log requests that take longer"),
  WARNING_APPLY_DURATION("100ms", "log requests whose execution alone takes longer"),
  ENABLE_DISTRIBUTED_TRACING("false", "send traces of calls to an OpenTelemetry collector"),
  DISTRIBUTED_TRACING_ADDRESS(
      "localhost:4317", "host and port of the collector, for OTLP over gRPC"),
  DISTRIBUTED_TRACING_SERVICE_NAME("etcd", "name of the cluster in traces"),
  DISTRIBUTED_TRACING_INSTANCE_ID("", "name of this member in traces (default: --name)"),
  DISTRIBUTED_TRACING_SAMPLING_RATE(
      "0", "samples per million requests that have no traceparent header"),
  MAX_CONCURRENT_STREAMS("0", "maximum concurrent calls per client connection; 0: no limit"),
  GRPC_KEEPALIVE_MIN_TIME("5s", "minimum interval between pings of a client"),
  GRPC_KEEPALIVE_INTERVAL("2h", "idle time before the server pings a client; 0: never"),
  GRPC_KEEPALIVE_TIMEOUT("20s", "timeout for a ping response"),
  AUTH_TOKEN(
      "simple", "token type: simple, or jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m"),
  AUTH_TOKEN_TTL("300", "seconds until an unused token expires"),
  REQUIRE_AUTH("false", "accept only root's client certificate until authentication is enabled"),
  BCRYPT_COST("10", "bcrypt cost for password hashes: 4 to 31; each step doubles the work"),
  AUTHENTICATORS("", "authentication by LDAP, OpenID Connect or other plugins, as a YAML map"),
  PLUGIN_DIR("", "directory of additional plugins, one subdirectory each"),
  LOG_LEVEL("info", "debug, info, warn or error"),
  LOG_OUTPUTS("default", "stderr (the default), stdout or paths of files, separated by commas"),
  LOG_FORMAT("", "console or json (default: console; json for bin/etcd)"),
  LOGGER("zap", "only zap; accepted for compatibility with etcd"),
  ENABLE_LOG_ROTATION("false", "rotate the log file by size"),
  LOG_ROTATION_CONFIG_JSON(
      "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\":"
          + " false}",
      "log file size in megabytes; age in days and number of rotated files to keep"),
  AUTO_FINALIZE_UPGRADES(
      "true", "false: an upgrade can be rolled back until `concord upgrade finalize`"),
  STRICT_RECONFIG_CHECK("true", "reject membership changes that would lose the quorum"),
  NODE_LABELS("", "failure domain labels for replica placement: datacenter=east,zone=a,machine=m1"),
  REPLACE_AFTER(
      "10m", "how long a member can be unreachable before its replicas are rebuilt elsewhere"),
  BALANCING("load", "what the leader balances between members: load, count, bytes or off"),
  SHARD_SPLIT_BYTES("0", "size above which a shard of a sharded keyspace is split; 0: never"),
  DEADLOCKS("prevent", "deadlock handling for cross-keyspace transactions: prevent or detect"),
  MAX_LEARNERS("1", "maximum number of learners"),
  LEARNER_PROMOTION_MARGIN(
      "0", "promote a learner automatically when it lags by fewer entries; 0: never"),
  ELECTION_PRIORITY(
      "10", "0 to 10: the leader transfers to an up-to-date member with a higher priority"),
  LEADER_LEASE_DRIFT(
      "0",
      "maximum clock drift between members in percent; above 0, the leader serves reads from its lease, without a quorum round"),
  CERT_FILE("", "PEM file with the server certificate for https:// client URLs"),
  KEY_FILE("", "PEM file with the private key for --cert-file"),
  TRUSTED_CA_FILE("", "PEM file with the CA certificates for clients; enables mutual TLS"),
  CLIENT_CERT_AUTH("false", "require client certificates; the common name is the user name"),
  CLIENT_CRL_FILE("", "certificate revocation list (CRL) for clients"),
  CLIENT_CERT_ALLOWED_CN("", "allowed common names in client certificates"),
  CLIENT_CERT_ALLOWED_HOSTNAME("", "allowed host names in client certificates"),
  CLIENT_CERT_FILE("", "certificate for connections of the server to itself; not needed here"),
  CLIENT_KEY_FILE("", "key of --client-cert-file; not needed here"),
  AUTO_TLS("false", "generate a self-signed certificate for client URLs"),
  PEER_CLUSTER(
      "",
      "the other cluster (primary or standby) and its client URLs: east=https://e1:2379,https://e2:2379"),
  STANDBY_OF("", "a name in --peer-cluster; a new cluster rejects clients and becomes its standby"),
  PEER_CLUSTER_USER("", "name:password of a user with the role root in --peer-cluster"),
  PEER_CLUSTER_CA_FILE(
      "", "PEM file with the CA certificates of --peer-cluster (default: the system trust store)"),
  PEER_CLUSTER_CERT_FILE("", "PEM file with a client certificate for --peer-cluster"),
  PEER_CLUSTER_KEY_FILE("", "PEM file with the private key for --peer-cluster-cert-file"),
  PEER_CERT_FILE("", "PEM file with the server certificate for https:// peer URLs"),
  PEER_KEY_FILE("", "PEM file with the private key for --peer-cert-file"),
  PEER_TRUSTED_CA_FILE("", "PEM file with the CA certificates for peers; enables mutual TLS"),
  PEER_CLIENT_CERT_AUTH("false", "require client certificates from peers (mutual TLS)"),
  PEER_CRL_FILE("", "certificate revocation list (CRL) for peers"),
  PEER_CERT_ALLOWED_CN("", "allowed common names in peer certificates"),
  PEER_CERT_ALLOWED_HOSTNAME("", "allowed host names in peer certificates"),
  PEER_CLIENT_CERT_FILE(
      "", "client certificate for connections to peers (default: same as --peer-cert-file)"),
  PEER_CLIENT_KEY_FILE("", "key of --peer-client-cert-file"),
  PEER_SKIP_CLIENT_SAN_VERIFICATION(
      "false", "accept a member whose address is not in its certificate"),
  PEER_AUTO_TLS("false", "generate a self-signed certificate for peer URLs"),
  SELF_SIGNED_CERT_VALIDITY("1", "validity of --auto-tls certificates, in years"),
  CIPHER_SUITES("", "allowed TLS 1.2 cipher suites, by their Go names (default: Java's defaults)"),
  TLS_MIN_VERSION("TLS1.2", "minimum TLS version: TLS1.2 or TLS1.3"),
  TLS_MAX_VERSION("", "maximum TLS version: TLS1.2 or TLS1.3 (default: TLS1.3)"),
  WAL_DIR(
      "",
      "write-ahead log directory, for example on a dedicated disk (default: wal in --data-dir)"),
  FORCE_NEW_CLUSTER(
      "false",
      "UNSAFE: make this member the only one of its cluster, after a permanent loss of the quorum"),
  DISCOVERY_SRV("", "domain whose SRV records name the initial members"),
  DISCOVERY_SRV_NAME("", "suffix of the service names of --discovery-srv"),
  DISCOVERY_ENDPOINTS("", "client addresses of another cluster, in which the members register"),
  DISCOVERY_TOKEN("", "name of the new cluster at --discovery-endpoints"),
  DISCOVERY_DIAL_TIMEOUT("2s", "timeout for connecting to --discovery-endpoints"),
  DISCOVERY_REQUEST_TIMEOUT("5s", "timeout for a request to --discovery-endpoints"),
  DISCOVERY_USER("", "user of --discovery-endpoints, as name or name:password"),
  DISCOVERY_PASSWORD("", "password of --discovery-user"),
  DISCOVERY_INSECURE_TRANSPORT("true", "connect to --discovery-endpoints without TLS"),
  DISCOVERY_INSECURE_SKIP_TLS_VERIFY("false", "accept any certificate of --discovery-endpoints"),
  DISCOVERY_CACERT("", "CA certificates for --discovery-endpoints"),
  DISCOVERY_CERT("", "client certificate for --discovery-endpoints"),
  DISCOVERY_KEY("", "key of --discovery-cert"),
  ENCRYPTION_KEY_FILE("", "file with the keys that encrypt the data directory"),
  ENCRYPTION_KEY_COMMAND(
      "", "shell command that prints the keys, instead of --encryption-key-file"),
  BACKUP_TARGET(
      "",
      "destinations for scheduled backups, as NAME=DIRECTORY or NAME=s3://BUCKET/PREFIX, separated by commas"),
  BACKUP_KEY_FILE(
      "", "file with the keys that encrypt scheduled backups (default: the data directory's keys)"),
  AUDIT_LOG_DIR("", "directory of the audit log; empty: no audit log"),
  AUDIT_LOG("writes", "requests in the audit log: writes, all or denied"),
  AUDIT_LOG_KEY_FILE("", "file with the secret key for the audit log's hash chain"),
  AUDIT_LOG_FILE_BYTES("67108864", "size at which an audit log file is rotated"),
  AUDIT_LOG_FILE_AGE("24h", "age at which an audit log file is rotated"),
  AUDIT_LOG_TOTAL_BYTES(
      "1073741824", "total size above which the oldest audit log files are deleted"),
  AUDIT_LOG_REQUIRED("false", "reject requests while the audit log cannot be written"),
  CONFIG_FILE("", "YAML file with the flag names as keys");

  private static final String EXPERIMENTAL = "experimental-";

  private final String otherwise;
  private final String meaning;

  ServerSetting(String otherwise, String meaning) {
    this.otherwise = otherwise;
    this.meaning = meaning;
  }

  public String key() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /// The default value, or an empty string if it depends on other settings.
  public String otherwise() {
    return otherwise;
  }

  public String meaning() {
    return meaning;
  }

  /// Whether the flag is on without a value.
  boolean isSwitch() {
    return otherwise.equals("true") || otherwise.equals("false") || name().startsWith("ENABLE_");
  }

  /// Whether the value may contain a password or a token, and must not be displayed.
  boolean isSecret() {
    return this == DISCOVERY_USER
        || this == DISCOVERY_PASSWORD
        || this == PEER_CLUSTER_USER
        || this == DISCOVERY_TOKEN
        || this == AUTHENTICATORS
        || this == ENCRYPTION_KEY_COMMAND;
  }

  /// Finds a setting by its key. Accepts the former `experimental-` names, too.
  public static Optional<ServerSetting> of(String key) {
    if (key.equals("experimental-snapshot-catch-up-entries")) {
      return Optional.of(SNAPSHOT_CATCHUP_ENTRIES);
    }
    var plain = key.startsWith(EXPERIMENTAL) ? key.substring(EXPERIMENTAL.length()) : key;
    return Arrays.stream(values()).filter(setting -> setting.key().equals(plain)).findFirst();
  }
}
