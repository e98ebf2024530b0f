apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: "${cluster}-volume-host"
spec:
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 1}}
  template:
    spec:
      # So long it waits for a keeper that is away, and serves meanwhile.
      terminationGracePeriodSeconds: 600
      containers:
        - name: kurve
          args:
            - volume-host
            - --cluster-id
            - "${clusterId}"
            - --key-file
            - /tmp/cluster.key
            - --mds
            - "${mds}"
            - --host
            - $(NODE_NAME)
            - --run-dir
            - "/var/lib/kurve/${clusterId}/run/$(NODE_NAME)"
            - --link-dir
            - /run/kurve
            - --socket
            - "/var/lib/kurve/${clusterId}/host.sock"
            - --keeper
            - "/var/lib/kurve/${clusterId}/keeper.sock"
            - --restarted-by
            - supervisor
            - --metrics
            - 0.0.0.0:7430
            - --ready-file
            - /tmp/ready
          # Not arguments, which an older image would refuse: the image's launcher makes arguments of them.
          env:
            - {name: KURVE_CACHE_DIR, value: "${cacheFolder}"}
            - {name: KURVE_CACHE_SIZE, value: "${cacheSize}"}
            - {name: KURVE_CACHE_FREE_PERCENT, value: "${cacheFreePercent}"}
          ports: [{name: metrics, containerPort: 7430}]
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            requests: {cpu: 100m, memory: 256Mi}
          volumeMounts:
            - {name: devices, mountPath: /dev}
            # A container's /sys is read only; here a device's share of the dirty pages is limited.
            - {name: write-back, mountPath: /sys/devices/virtual/bdi}
            - {name: links, mountPath: /run/kurve}
            # Its mounts must outlive it.
            - {name: state, mountPath: "/var/lib/kurve/${clusterId}", mountPropagation: Bidirectional}
      volumes:
        - {name: devices, hostPath: {path: /dev, type: Directory}}
        - {name: write-back, hostPath: {path: /sys/devices/virtual/bdi, type: Directory}}
        # After a reboot a device's number is another's: its name must not outlive that.
        - {name: links, hostPath: {path: "/run/kurve/${clusterId}", type: DirectoryOrCreate}}
        - {name: state, hostPath: {path: "/var/lib/kurve/${clusterId}", type: DirectoryOrCreate}}
