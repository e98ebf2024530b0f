# This workflow is checked with build/lint-workflows. It has not run on GitHub yet.
# The tests have run only on Debian 12 with cgroup v1, and no step has run on kind.
name: Check

on:
  push:
    branches: ["**"]
  pull_request:
  schedule:
    - cron: "0 1 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  # A push to a branch and a pull request get CI and kind. A release, the nightly run and a run by hand also get every part.
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      runs: ${{ steps.list.outputs.runs }}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - id: list
        shell: bash # with pipefail
        env:
          WITH_PARTS: ${{ github.ref_type == 'tag' || (github.event_name != 'push' && github.event_name != 'pull_request') }}
        run: |
          # Each run gets twice its limit, and 40 minutes to build Kurve and the tests' tools.
          runs=$({ echo ci 40; [ "$WITH_PARTS" = false ] || build/run-parts limits; } |
            jq --raw-input 'split(" ") | {run: .[0], minutes: (2 * (.[1] | tonumber) + 40)}' | jq --slurp --compact-output .)
          echo "runs=$runs" >>"$GITHUB_OUTPUT"

  check:
    needs: list
    name: ${{ matrix.run }}
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.list.outputs.runs) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.minutes }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - uses: actions/setup-go@v6
        with: {go-version-file: e2e/tools/go.mod, cache: false}
      - uses: mamba-org/setup-micromamba@v3
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none}
      - run: build/lint-workflows
      - uses: ./.github/actions/prepare-runner
      - name: Test as root, for loop devices and mounts
        env:
          RUN: ${{ matrix.run }}
        run: |
          if [ "$RUN" = ci ]; then set -- .ci/run; else set -- ./check part "$RUN"; fi
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "RUSTUP_HOME=$HOME/.rustup" CI=true "$@"
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: reports-${{ matrix.run }}
          include-hidden-files: true
          path: |
            **/target/*-reports/
            e2e/.logs/

  # A user's first steps, with the runner's Docker, kind and Helm, and the real base images. The commands come from the page.
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Free disk space
        # Kurve allocates 10 GiB, and only if 15 % of the disk stay free.
        run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - run: build/example docs/start/local-clusters.md build+kind check test
      - name: Show the cluster
        if: failure()
        run: |
          kubectl describe kurveclusters
          kubectl --namespace kurve-system describe pods
          kind export logs "$RUNNER_TEMP/kind"
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: reports-kind
          path: ${{ runner.temp }}/kind
