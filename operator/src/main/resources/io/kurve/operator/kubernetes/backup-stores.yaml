# Laid over object-stores. Only Jobs get the stores that are for backups (rule S7).
spec:
  volumes:
    - name: object-stores
      secret: {secretName: "${cluster}-backup-store-copies"}
