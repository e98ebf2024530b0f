# MetastoreAccess adds the arguments and the volumes for etcd.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "${cluster}-mds"
spec:
  replicas: "${replicas}"
  serviceName: "${cluster}-mds"
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}
  template:
    spec:
      containers:
        - name: kurve
          args:
            - mds
            - --cluster-id
            - "${clusterId}"
            - --key-file
            - /tmp/cluster.key
            - --bind
            - $(POD_IP)
            - --advertise
            - "$(POD_NAME).${namespace}.svc:7400"
          env:
            # For the command line in this pod.
            - {name: KURVE_CLUSTER_ID, value: "${clusterId}"}
            - {name: KURVE_MDS, value: "${mds}"}
            # The order to make the cluster is read at each start, and is there only until it is born.
            - name: KURVE_BOOTSTRAP
              valueFrom: {secretKeyRef: {name: "${secret}", key: bootstrap, optional: true}}
            # Likewise the order to recover from the disks.
            - name: KURVE_FROM_DISKS
              valueFrom: {secretKeyRef: {name: "${secret}", key: from-disks, optional: true}}
          ports: [{name: control, containerPort: 7400}, {name: metrics, containerPort: 7401}]
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            # After a power cut, all servers wait for the MDS. This request sets its CPU share.
            requests: {cpu: 200m, memory: 160Mi}
