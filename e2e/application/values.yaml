image: kurve-e2e/tools:1
version: one
# The Deployment mounts each of these at /data/NAME.
claims:
  data: {class: scratch-ext4, size: 100Mi}
  settings: {class: scratch-ext4, size: 1Mi}
  cache: {class: scratch-xfs, size: 0.125Gi}
# The StatefulSet's claim.
tables: {class: scratch-ext4, size: 500M}
