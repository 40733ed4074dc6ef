# One node on this machine. `concord server --help` lists all settings. The variable allows the rollback of an upgrade:
#   CONCORD_AUTO_FINALIZE_UPGRADES=false bin/concord server --config-file=conf/single_node.yaml
name: default
data-dir: data
listen-client-urls: http://127.0.0.1:2379
listen-peer-urls: http://127.0.0.1:2380
