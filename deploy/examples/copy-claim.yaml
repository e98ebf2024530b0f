# Copies the files of one claim to another, empty claim, and compares their contents. See docs/use/move-claim.md.
apiVersion: batch/v1
kind: Job
metadata:
  name: copy-claim
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: copy
          image: debian:12-slim
          command:
            - sh
            - -ec
            - |
              if ls -A /new | grep -qvxF lost+found; then echo "the new claim is not empty"; exit 1; fi
              cp -a /old/. /new/
              chown "$(stat -c %u:%g /old)" /new
              chmod "$(stat -c %a /old)" /new
              sync -f /new
              for side in old new; do
                cd /$side
                find . -type f -exec sha256sum {} + >/tmp/unsorted
                sort /tmp/unsorted >/tmp/$side
              done
              cmp /tmp/old /tmp/new
              echo "files copied and compared: $(wc -l </tmp/new)"
          volumeMounts:
            - {name: old, mountPath: /old, readOnly: true}
            - {name: new, mountPath: /new}
      volumes:
        - {name: old, persistentVolumeClaim: {claimName: OLD_CLAIM}}
        - {name: new, persistentVolumeClaim: {claimName: NEW_CLAIM}}
