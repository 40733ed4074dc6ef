apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: concord
spec:
  template:
    spec:
      containers:
        - name: concord
          env:
            # Repeated here to stay in front of the values that refer to it.
            - name: CONCORD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: CONCORD_LISTEN_CLIENT_URLS
              value: https://0.0.0.0:2379
            - name: CONCORD_ADVERTISE_CLIENT_URLS
              value: https://$(CONCORD_NAME).concord-members:2379
            - name: CONCORD_LISTEN_PEER_URLS
              value: https://0.0.0.0:2380
            - name: CONCORD_INITIAL_ADVERTISE_PEER_URLS
              value: https://$(CONCORD_NAME).concord-members:2380
            - name: CONCORD_INITIAL_CLUSTER
              value: concord-0=https://concord-0.concord-members:2380,concord-1=https://concord-1.concord-members:2380,concord-2=https://concord-2.concord-members:2380
            - name: CONCORD_CERT_FILE
              value: /tls/tls.crt
            - name: CONCORD_KEY_FILE
              value: /tls/tls.key
            - name: CONCORD_PEER_CERT_FILE
              value: /tls/tls.crt
            - name: CONCORD_PEER_KEY_FILE
              value: /tls/tls.key
            - name: CONCORD_PEER_TRUSTED_CA_FILE
              value: /tls/ca.crt
            - name: CONCORD_PEER_CLIENT_CERT_AUTH
              value: "true"
            # The reverse name of a pod depends on the namespace and the cluster, and may be missing at its start.
            # So a member is known by this name in its certificate, not by the address that it connects from.
            - name: CONCORD_PEER_SKIP_CLIENT_SAN_VERIFICATION
              value: "true"
            - name: CONCORD_PEER_CERT_ALLOWED_HOSTNAME
              value: concord-0.concord-members
          volumeMounts:
            - name: tls
              mountPath: /tls
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: concord-tls
            defaultMode: 0440
