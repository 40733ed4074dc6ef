# Settings of the service concordkv. `concord server --help` lists all of them.
# The first start fixes the members of the cluster: for more than one member, edit this file before.
name: default
data-dir: /var/lib/concordkv/data
listen-client-urls: http://127.0.0.1:2379
listen-peer-urls: http://127.0.0.1:2380

# Keyspaces of tenants: a new one admits only the cluster's root, and the port of one serves no other.
close-new-keyspaces: true
keyspace-listen-exclusive: true

# Watches end when their user is deleted or loses the permission.
end-revoked-streams: true

# A failed TLS handshake changes nothing for other clients.
tls-provider-fallback: false

# A primary keeps its fence while its standby may take over.
strict-detach: true
# An unused cluster serves nobody while its peer-cluster is silent or has data.
strict-peer-cluster: true

# Only the console may call this server from a browser. Name other pages as https://a.example,...
cors: none

# A cluster of three members, here as n1:
# name: n1
# listen-client-urls: http://10.0.0.1:2379,http://127.0.0.1:2379
# listen-peer-urls: http://10.0.0.1:2380
# initial-cluster: n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
