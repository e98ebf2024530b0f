# This workflow is checked with build/lint-workflows. It has not run on GitHub yet.
name: Check

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - uses: mamba-org/setup-micromamba@v2
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none}
      - run: build/lint-workflows
      - name: Test as root, for loop devices and mounts
        run: |
          sudo modprobe --all fuse loop
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" CI=true sh -ec './check; ./check harness'
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-reports
          path: "**/target/*-reports/"
