# Each Job of this CronJob starts a run of a KurveSchedule (ADR 104).
apiVersion: batch/v1
kind: CronJob
metadata:
  name: "${name}"
spec:
  schedule: "${schedule}"
  timeZone: "${timeZone}"
  suspend: "${suspend}"
  # A copy of the metadata that hangs must not hold up the next run.
  concurrencyPolicy: Allow
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      activeDeadlineSeconds: 900
