apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "${cluster}-etcd"
spec:
  replicas: "${replicas}"
  serviceName: "${cluster}-etcd"
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}
  template:
    spec:
      containers:
        - name: kurve
          args: [etcd]
          env:
            - {name: KURVE_ETCD_PEERS, value: "${etcdPeers}"}
            # The order to begin anew is read at each start, and is there only until the cluster is born.
            - name: KURVE_NEW_ETCD
              valueFrom: {secretKeyRef: {name: "${secret}", key: new-etcd, optional: true}}
            - name: KURVE_ETCD_EPOCH
              valueFrom: {secretKeyRef: {name: "${secret}", key: etcd-epoch, optional: true}}
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}, {name: metrics, containerPort: 2381}]
          readinessProbe:
            # A full etcd still serves reads, and the roll that raises its quota must not wait for it.
            httpGet: {path: "/health?exclude=NOSPACE", port: metrics}
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}, {name: etcd, mountPath: /etc/kurve-etcd, readOnly: true}]
      volumes:
        - name: secret
          secret:
            secretName: "${memberSecret}"
            items: [{key: bundle.crt, path: etcd.crt}, {key: tls.key, path: etcd.key}]
        # `kubectl kurve metadata` runs here with the arguments of the MDS.
        - {name: etcd, secret: {secretName: "${memberSecret}", defaultMode: 288}} # 0440
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: "${storageClass}"
        # Of no class only the volume that is reserved for it is bound.
        resources: {requests: {storage: 2Gi}}
