package io.concordkv.cli.help;

import java.util.List;
import java.util.stream.Collectors;

/// The examples in the help of all commands. Each one names its command before any option.
public final class CommandExamples {
  private static final String PROGRAM = "concord";

  private static final List<String> FIRST_STEPS =
      List.of("concord server", "concord put greeting hello", "concord get greeting");

  private static final String ALL =
      """
      concord put greeting hello
      concord put session/7 active --ttl=30s
      concord put workers/7 alive --lease=694d77aa9e38260f
      concord get greeting
      concord get workers/ --prefix --keys-only
      concord get greeting --rev=12
      concord del greeting
      concord del workers/ --prefix
      concord add visits 1
      concord add stock -1 --min=0
      concord watch workers/ --prefix
      concord watch greeting --rev=12
      printf 'value("stock") = "4"\\n\\nput stock 3\\n\\nget stock\\n' | concord txn
      concord lease grant 60
      concord lease keep-alive 694d77aa9e38260f
      concord lease timetolive 694d77aa9e38260f --keys
      concord lease revoke 694d77aa9e38260f
      concord lease list
      concord shell --endpoints=10.0.0.1:2379
      concord server --data-dir=data
      concord server --config-file=server.yaml
      concord cluster start
      concord cluster start --datacenters=3
      concord cluster cut east
      concord cluster heal
      concord cluster stop
      concord cluster delete
      concord demo
      concord etcd --name=n1 --data-dir=n1.etcd
      concord etcd gateway start --endpoints=10.0.0.1:2379,10.0.0.2:2379
      concord status --cluster -w table
      concord doctor
      concord doctor --production --user=root
      concord doctor --production --waive=standby,zones
      concord top
      concord top --count=1
      concord du
      concord du /app/ --depth=2 -w json
      concord du --kubernetes
      concord endpoint health --cluster
      concord endpoint status --cluster -w table
      concord endpoint hashkv --cluster --rev=1200
      concord alarm list
      concord alarm disarm
      concord watchers --lagging
      concord watchers cancel 8e9e05c52164694d-0-2a
      concord connections --contains=10.0.0.7
      concord connections close 8e9e05c52164694d-2a
      concord check perf --load=s
      concord check datascale --load=s
      concord backup save ./backups --yes
      concord backup list ./backups
      concord backup verify ./backups --replay
      concord backup restore ./backups
      concord backup restore ./backups --keyspace=orders --as=orders-old
      concord backup prune ./backups --keep=30d --dry-run
      concord backup schedule nightly --every=24h --keep=7d --prove-every=7d --yes
      concord backup unschedule nightly
      concord backup status
      concord snapshot save monday --at-member
      concord snapshot save tuesday --at-member --base=monday
      concord snapshot verify data/snapshots/tuesday
      concord snapshot status backup.db --write-out=table
      concord snapshot restore backup.db --data-dir=restored
      concord standby status
      concord standby follow east
      concord standby switchover
      concord standby failover --primary-is-stopped
      concord standby lost
      concord standby verify
      concord standby detach
      concord import shops.csv 'shop/{id}'  # stores each row as a JSON object
      concord import saved.jsonl  # stores the pairs of concord export
      concord import saved.jsonl --if-absent  # keeps existing keys
      concord export shop/ > saved.jsonl
      concord export shop/ --fields=name,place.lat > shops.csv
      concord shadow start --etcd=http://etcd1:2379,http://etcd2:2379,http://etcd3:2379
      concord shadow status
      concord shadow switch --yes --max-pause=10s
      concord shadow abort
      concord shadow reload
      concord shadow reverse --etcd=http://spare1:2379 --yes
      concord shadow rollback
      concord shadow rollback --force --etcd=http://spare1:2379
      concord shadow reopen --etcd=http://spare1:2379
      concord shadow open --keyspace=team
      concord shadow acknowledge
      concord shadow stop
      concord migrate from-etcd --endpoints=etcd1:2379 --to=n1:2379 --dry-run
      concord make-mirror 10.0.1.1:2379 --prefix=config/
      concord user add alice
      concord user grant-role alice readers
      concord user revoke-role alice readers
      concord user get alice --detail
      concord user list
      concord user passwd alice
      concord user delete alice
      concord role add readers
      concord role grant-permission readers read config/ --prefix
      concord role revoke-permission readers config/ --prefix
      concord role get readers
      concord role list
      concord role delete readers
      concord auth enable
      concord auth status --user=root
      concord auth disable --user=root
      concord issue-secrets --ca=concord-ca concord-root=root concord-user-app=app
      concord setup --yes --grant=app:readwrite:/app/ --cacert=ca.pem --cert=root.pem --key=root.key
      concord encryption new-key first >> keys.txt
      concord encryption status data
      concord encryption renew data
      concord encryption decrypt data
      concord audit verify /var/log/concordkv/audit
      concord keyspace create orders
      concord keyspace create sessions --shards=4 --replicas=3
      concord keyspace list -w table
      concord keyspace describe orders
      concord keyspace alter orders --quota-bytes=1073741824
      concord keyspace compact sessions
      concord keyspace drop orders
      concord tenant create team-a --certificate-name=team-a-apiserver --quota-bytes=2147483648
      concord tenant list -w table
      concord tenant bind team-a --certificate-name=team-a-reader --as-user=reader
      concord tenant unbind --certificate-name=team-a-reader
      printf '\\norders put stock 3\\nshipping put parcel/18 apples\\n' | concord transaction commit
      concord transaction list
      concord lock nightly-report ./report.sh
      concord elect scheduler host-a
      concord elect scheduler --listen
      concord index create shops --prefix=shop/ --text=about --keyword=kind --number=rating
      concord index search shops cake --where='rating>=4'
      concord index aggregate shops --group-by=kind --count --avg=rating
      concord index list
      concord index describe shops
      concord index rebuild shops
      concord index drop shops
      concord series create metrics --retention=30d
      concord series append metrics 'temperature{room="a"}' 21.5
      concord series range metrics temperature --from=-7d --step=1h --avg --max
      concord series import metrics weather.csv --time=measured --labels=station
      concord series list metrics
      concord series alter metrics --retention=1y
      concord series delete metrics '{room="a"}'
      concord validator create shops --prefix=shop/ --set=schema=@shop.json
      concord validator list
      concord validator check shops
      concord validator drop shops
      concord sink run orders.yaml
      concord member list -w table
      concord member add n4 --learner --peer-urls=http://10.0.0.4:2380
      concord member promote 91bc3c398fb3c146
      concord member replace 91bc3c398fb3c146 n5 --peer-urls=http://10.0.0.5:2380
      concord member update 91bc3c398fb3c146 --peer-urls=http://10.0.1.4:2380
      concord member remove 91bc3c398fb3c146
      concord member shrink 3 --yes
      concord member can-stop n2
      concord move-leader 91bc3c398fb3c146
      concord node list
      concord node label n1 zone=a
      concord node drain n1
      concord node accept n1
      concord shard list
      concord shard move 7 n1 n4
      concord shard split 7
      concord shard balance --by=count
      concord datacenter list
      concord upgrade status
      concord upgrade finalize
      concord downgrade validate 3.6
      concord downgrade enable 3.6
      concord downgrade cancel
      concord compact 1200
      concord defrag --cluster
      concord recover --unsafe --data-dir=data --cluster-id=cdf818194e3a8c32
      concord dump wal data --committed
      concord dump snapshot data --output=json
      concord dump manifest data
      concord dump sst data --no-pairs
      concord dump values VALUE_FILE
      concord dump pb RangeRequest request.bin
      concord engine list
      concord engine show lsm
      concord engine verify ./store
      concord engine repair ./store --to=./repaired
      concord engine compact ./store
      concord engine migrate ./store --from=lsm --to=bplustree
      concord engine ingest ./store prepared.sst
      concord engine backup ./store /backups/tue --base=/backups/mon
      concord engine backups /backups --verify
      concord engine restore /backups/tue ./restored --archive=/archive
      concord engine prune /archive /backups/mon
      concord help backup restore
      concord help exit-codes
      concord options
      concord version
      concord plugin list
      concord completion bash > concord.bash
      """;

  private CommandExamples() {}

  /// Returns the examples of a command and of its subcommands.
  ///
  /// @param command its words, such as `concord lease grant`
  public static List<String> of(String command) {
    return command.equals(PROGRAM)
        ? FIRST_STEPS
        : ALL.lines()
            .filter(line -> (line.substring(line.indexOf(PROGRAM)) + " ").startsWith(command + " "))
            .toList();
  }

  /// Returns these examples as a part of a help text, after an empty line.
  public static String section(String command) {
    return of(command).stream().collect(Collectors.joining("\n  ", "\nExamples:\n  ", "\n"));
  }
}
