spec:
  containers:
    - name: kurve
      command: ["true"]
