package io.concordkv.cli.config;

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
  ADVERTISE_CLIENT_URLS("", "addresses that clients connect to (default: the listen addresses)"),
  KEYSPACE_DOMAIN("", "host names NAME.DOMAIN select the keyspace NAME"),
  KEYSPACE_LISTEN("", "listen addresses that select a keyspace: name=url,name=url"),
  KEYSPACE_LISTEN_EXCLUSIVE(
      "false", "each address of --keyspace-listen refuses all other keyspaces"),
  CLOSE_NEW_KEYSPACES("false", "only the cluster's root may use a new keyspace until it has users"),
  LISTEN_PEER_URLS("http://127.0.0.1:2380", "listen addresses for other members"),
  PEER_TRANSPORT("tcp", "protocol between members, the same on all: tcp or grpc"),
  INITIAL_ADVERTISE_PEER_URLS(
      "", "addresses that other members connect to (default: the listen addresses)"),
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
      "with --join: a removed member idles for this time, and its next start joins again; 0: never"),
  SNAPSHOT_COUNT(
      "100000", "applied entries between two flushes of the state, which truncate the log"),
  SNAPSHOT_CATCHUP_ENTRIES("5000", "entries kept in memory for slow members"),
  HEARTBEAT_INTERVAL("100", "heartbeat interval in milliseconds"),
  ELECTION_TIMEOUT("1000", "milliseconds without a leader before an election"),
  MAX_ROUND_TRIP(
      "0s", "round trip of the slowest link between members, such as 80ms; extends timeouts"),
  MAX_REQUEST_BYTES("1572864", "maximum size of a request in bytes"),
  MAX_TXN_OPS("128", "maximum number of operations in a transaction"),
  QUOTA_BACKEND_BYTES("0", "limit of the stored data in bytes; 0 and below: none"),
  JOURNAL_BYTES("1073741824", "bytes of changes that a shard keeps for a slow backup or standby"),
  AUTO_COMPACTION_MODE("periodic", "unit of --auto-compaction-retention: periodic or revision"),
  AUTO_COMPACTION_RETENTION("0", "history to keep: 5m, 24 (hours) or, by revision, 1000; 0: all"),
  CORRUPT_CHECK_TIME(
      "0s", "interval at which the leader compares the data of all members; 0: never"),
  COMPACT_HASH_CHECK_ENABLED("false", "compare the data of all members after a compaction"),
  COMPACT_HASH_CHECK_TIME("1m", "interval at which the leader looks for a compaction to compare"),
  INITIAL_CORRUPT_CHECK("false", "compare the own data with that of the others after the start"),
  ENABLE_LEASE_CHECKPOINT("false", "keep the remaining time of leases over a change of the leader"),
  ENABLE_LEASE_CHECKPOINT_PERSIST("false", "as --enable-lease-checkpoint"),
  FEATURE_GATES(
      "", "features as Name=true,...: CompactHashCheck, InitialCorruptCheck, LeaseCheckpoint"),
  WATCH_PROGRESS_NOTIFY_INTERVAL(
      "10m", "interval of progress notifications to idle watches that request them"),
  LISTEN_METRICS_URLS("", "additional addresses for /metrics, /health, /livez and /readyz only"),
  LISTEN_CLIENT_HTTP_URLS("", "additional addresses for HTTP clients"),
  ENABLE_GRPC_GATEWAY("true", "serve the API as JSON over HTTP, below /v3/"),
  ENABLE_CONSOLE("", "serve the web console at /console/ (default: true, but false for bin/etcd)"),
  CORS("*", "other origins of web pages that may use the gateway: https://a.example,... or none"),
  HOST_WHITELIST("*", "accepted host names of HTTP requests without TLS"),
  METRICS("basic", "extensive: /metrics has the duration of calls, too"),
  ENABLE_PPROF("false", "explain at /debug/pprof how to profile the server"),
  WARNING_UNARY_REQUEST_DURATION("300ms", "log requests that take longer"),
  WARNING_APPLY_DURATION("100ms", "log requests whose execution alone takes longer"),
  ENABLE_DISTRIBUTED_TRACING("false", "send traces of calls to an OpenTelemetry collector"),
  DISTRIBUTED_TRACING_ADDRESS(
      "localhost:4317", "host and port of the collector, for OTLP over gRPC"),
  DISTRIBUTED_TRACING_SERVICE_NAME("etcd", "name of the cluster in traces"),
  DISTRIBUTED_TRACING_INSTANCE_ID("", "name of this member in traces (default: --name)"),
  DISTRIBUTED_TRACING_SAMPLING_RATE(
      "0", "traced calls per million of those without a traceparent header"),
  MAX_CONCURRENT_STREAMS("0", "maximum concurrent calls per client connection; 0: no limit"),
  GRPC_KEEPALIVE_MIN_TIME("5s", "minimum interval between pings of a client"),
  GRPC_KEEPALIVE_INTERVAL("2h", "silence of a client before the server pings it; 0: never"),
  GRPC_KEEPALIVE_TIMEOUT("20s", "time limit for the answer to a ping"),
  AUTH_TOKEN(
      "simple",
      "tokens of users: simple, or jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m"),
  AUTH_TOKEN_TTL("300", "seconds after which the token of an idle user expires"),
  REQUIRE_AUTH("false", "serve only the certificate of root until authentication is enabled"),
  END_REVOKED_STREAMS("false", "end the watches of a local user who loses its access"),
  BCRYPT_COST("10", "work for the hash of a password: 4 to 31, each step doubles it"),
  AUTHENTICATORS("", "logins by LDAP, OpenID Connect or other plugins, as a YAML map"),
  PLUGIN_DIR("", "directory with a folder for each plugin, beside the shipped ones"),
  LOG_LEVEL("info", "debug, info, warn or error"),
  LOG_OUTPUTS("default", "stderr (the default), stdout or paths of files, separated by commas"),
  LOG_FORMAT("", "console or json (default: console; json for bin/etcd)"),
  LOGGER("zap", "has only this value; for compatibility with etcd"),
  ENABLE_LOG_ROTATION("false", "replace the log file by a new one when it is large"),
  LOG_ROTATION_CONFIG_JSON(
      "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\":"
          + " false}",
      "megabytes of a log file, days and number of replaced files"),
  AUTO_FINALIZE_UPGRADES(
      "true", "false: an upgrade can be rolled back until `concord upgrade finalize`"),
  STRICT_RECONFIG_CHECK("true", "refuse member changes that would lose the quorum"),
  NODE_LABELS(
      "", "labels of this member, which keep replicas apart: datacenter=east,zone=a,machine=m1"),
  REPLACE_AFTER(
      "10m", "time of silence after which other members get a member's replicas of keyspaces"),
  BALANCING("load", "what the leader balances between members: load, count, bytes or off"),
  SHARD_SPLIT_BYTES("0", "size above which a shard of a sharded keyspace is split; 0: never"),
  DEADLOCKS(
      "prevent",
      "prevent or detect: whether transactions over several keyspaces end before they wait for"
          + " each other's locks, or afterwards"),
  MAX_LEARNERS("1", "maximum number of learners"),
  LEARNER_PROMOTION_MARGIN(
      "0", "promote a learner automatically when it lags by fewer entries; 0: never"),
  ELECTION_PRIORITY(
      "10", "0 to 10: the leader transfers to an up-to-date member with a higher priority"),
  LEADER_LEASE_DRIFT(
      "0",
      "maximum clock drift between members in percent; above 0, the leader answers reads from"
          + " its lease, without a quorum round"),
  CERT_FILE("", "PEM file with the certificate for https:// addresses of clients"),
  KEY_FILE("", "PEM file with the key of --cert-file"),
  TRUSTED_CA_FILE("", "PEM file with the authorities of clients; they then need a certificate"),
  CLIENT_CERT_AUTH("false", "clients need a certificate, whose common name is their user"),
  CLIENT_CRL_FILE("", "file with revoked certificates of clients"),
  CLIENT_CERT_ALLOWED_CN("", "common names of the certificates that clients may have"),
  CLIENT_CERT_ALLOWED_HOSTNAME("", "host names of the certificates that clients may have"),
  CLIENT_CERT_FILE("", "certificate for connections of the server to itself; not needed here"),
  CLIENT_KEY_FILE("", "key of --client-cert-file; not needed here"),
  AUTO_TLS("false", "make a certificate for https:// addresses of clients"),
  PEER_CLUSTER(
      "",
      "the other cluster of a standby pair, with its client URLs: east=https://e1:2379,https://e2:2379"),
  STRICT_DETACH("false", "a primary with a fence refuses to detach while its standby is silent"),
  STRICT_PEER_CLUSTER(
      "false", "an unused cluster serves nobody while its --peer-cluster is silent or has data"),
  STANDBY_OF("", "a name in --peer-cluster; a new cluster serves nobody, and follows that one"),
  PEER_CLUSTER_USER("", "name:password of a user with the role root in --peer-cluster"),
  PEER_CLUSTER_CA_FILE(
      "", "PEM file with the authorities of --peer-cluster (default: those of the machine)"),
  PEER_CLUSTER_CERT_FILE("", "PEM file with a client certificate for --peer-cluster"),
  PEER_CLUSTER_KEY_FILE("", "PEM file with the key of --peer-cluster-cert-file"),
  PEER_CERT_FILE("", "PEM file with the certificate for https:// addresses of members"),
  PEER_KEY_FILE("", "PEM file with the key of --peer-cert-file"),
  PEER_TRUSTED_CA_FILE("", "PEM file with the authorities of members, which need a certificate"),
  PEER_CLIENT_CERT_AUTH("false", "members need a certificate"),
  PEER_CRL_FILE("", "file with revoked certificates of members"),
  PEER_CERT_ALLOWED_CN("", "common names of the certificates that members may have"),
  PEER_CERT_ALLOWED_HOSTNAME("", "host names of the certificates that members may have"),
  PEER_CLIENT_CERT_FILE(
      "", "certificate for connections to members (default: that of --peer-cert-file)"),
  PEER_CLIENT_KEY_FILE("", "key of --peer-client-cert-file"),
  PEER_SKIP_CLIENT_SAN_VERIFICATION(
      "false", "accept a member whose address is not in its certificate"),
  PEER_AUTO_TLS("false", "make a certificate for https:// addresses of members"),
  SELF_SIGNED_CERT_VALIDITY("1", "years that a certificate of --auto-tls is valid"),
  CIPHER_SUITES(
      "", "permitted cipher suites of TLS 1.2, by their names in Go (default: those of Java)"),
  TLS_MIN_VERSION("TLS1.2", "oldest permitted version of TLS: TLS1.2 or TLS1.3"),
  TLS_MAX_VERSION("", "newest permitted version of TLS: TLS1.2 or TLS1.3 (default: TLS1.3)"),
  WAL_DIR("", "directory of the log, for example on another disk (default: wal in --data-dir)"),
  FORCE_NEW_CLUSTER(
      "false",
      "UNSAFE: make this member the only one of its cluster, after a permanent loss of the quorum"),
  DISCOVERY_SRV("", "domain whose SRV records name the initial members"),
  DISCOVERY_SRV_NAME("", "suffix of the service names of --discovery-srv"),
  DISCOVERY_ENDPOINTS("", "client addresses of another cluster, in which the members register"),
  DISCOVERY_TOKEN("", "name of the new cluster at --discovery-endpoints"),
  DISCOVERY_DIAL_TIMEOUT("2s", "time limit for connecting to --discovery-endpoints"),
  DISCOVERY_REQUEST_TIMEOUT("5s", "time limit of a request to --discovery-endpoints"),
  DISCOVERY_USER("", "user of --discovery-endpoints, as name or name:password"),
  DISCOVERY_PASSWORD("", "password of --discovery-user"),
  DISCOVERY_INSECURE_TRANSPORT("true", "connect to --discovery-endpoints without TLS"),
  DISCOVERY_INSECURE_SKIP_TLS_VERIFY("false", "accept any certificate of --discovery-endpoints"),
  DISCOVERY_CACERT("", "certificates that --discovery-endpoints must have"),
  DISCOVERY_CERT("", "own certificate for --discovery-endpoints"),
  DISCOVERY_KEY("", "key of --discovery-cert"),
  ENCRYPTION_KEY_FILE("", "file with the keys that encrypt the data directory"),
  ENCRYPTION_KEY_COMMAND(
      "", "shell command that prints the keys, instead of --encryption-key-file"),
  BACKUP_TARGET(
      "",
      "places for scheduled backups, as NAME=DIRECTORY or NAME=s3://BUCKET/PREFIX, separated by commas"),
  BACKUP_KEY_FILE(
      "",
      "file with the keys that encrypt scheduled backups (default: those of the data directory)"),
  AUDIT_LOG_DIR("", "directory of the audit log; empty: no audit log"),
  AUDIT_LOG("writes", "requests in the audit log: writes, all or denied"),
  AUDIT_LOG_KEY_FILE("", "file with a secret that keys the hashes of the audit log"),
  AUDIT_LOG_FILE_BYTES("67108864", "size at which a file of the audit log ends"),
  AUDIT_LOG_FILE_AGE("24h", "age at which a file of the audit log ends"),
  AUDIT_LOG_TOTAL_BYTES(
      "1073741824", "size above which the oldest files of the audit log are deleted"),
  AUDIT_LOG_REQUIRED("false", "refuse requests while the audit log cannot be written"),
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
