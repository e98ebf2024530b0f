# The operator reads the command's result from the pod's status. The shell only passes the arguments on.
spec:
  containers:
    - name: kurve
      command: [sh, -c, 'exec kurve "$@" >/dev/termination-log', kurve]
