spec:
  volumeMode: Block
  local: {path: "${path}"}
