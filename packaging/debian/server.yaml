# Settings of the service concordkv. `concord server --help` lists all of them.
# The first start fixes the members of the cluster: for more than one member, edit this file before.
name: default
data-dir: /var/lib/concordkv/data
listen-client-urls: http://127.0.0.1:2379
listen-peer-urls: http://127.0.0.1:2380

# A cluster of three members, here as n1:
# name: n1
# listen-client-urls: http://10.0.0.1:2379,http://127.0.0.1:2379
# listen-peer-urls: http://10.0.0.1:2380
# initial-cluster: n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
