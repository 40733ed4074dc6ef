# Node 3 of three on this machine. Start each in a terminal of its own. The variable allows the rollback of an upgrade:
#   CONCORD_AUTO_FINALIZE_UPGRADES=false bin/concord server --config-file=conf/node3.yaml
name: node3
data-dir: data-node3
listen-client-urls: http://127.0.0.1:32379
listen-peer-urls: http://127.0.0.1:32380
initial-cluster: node1=http://127.0.0.1:2380,node2=http://127.0.0.1:22380,node3=http://127.0.0.1:32380
