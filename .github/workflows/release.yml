# Publishes the tag vVERSION. This workflow is checked with build/lint-workflows. It has not run on GitHub yet.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  check:
    uses: ./.github/workflows/check.yml

  check-arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - uses: ./.github/actions/prepare-runner
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" CI=true ./check quick

  # The Java runtime is made for the machine that builds it, so each architecture has its own runner.
  build:
    needs: [check, check-arm64]
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Compare the tag with the version
        run: |
          version=$(build/version)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but the sources have version $version."
            exit 1
          fi
          echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}:$version" >>"$GITHUB_ENV"
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - uses: azure/setup-helm@v5
      - name: Package, with a chart that names the published image
        run: |
          sed -i "s|^imageRepository:.*|imageRepository: ${IMAGE%:*}|" charts/kurve/values.yaml
          build/package "$RUNNER_TEMP/release"
      - uses: actions/upload-artifact@v7
        with:
          name: release-${{ matrix.arch }}
          path: ${{ runner.temp }}/release
          if-no-files-found: error
      - name: Build and push the image
        env:
          ARCH: ${{ matrix.arch }}
          GH_TOKEN: ${{ github.token }}
        run: |
          docker build --platform "linux/$ARCH" --tag "$IMAGE-$ARCH" .
          docker run --rm "$IMAGE-$ARCH" --version
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$IMAGE-$ARCH"

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with: {pattern: release-*}
      - name: Publish one image for linux/amd64 and linux/arm64
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
      - name: Publish the files
        working-directory: release-amd64
        run: |
          mv ../release-arm64/*.tar.gz .
          grep -F linux-arm64 ../release-arm64/SHA256SUMS >>SHA256SUMS
          sha256sum --check SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Kurve ${GITHUB_REF_NAME#v}" \
            --notes "Read [the changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md) before you upgrade." ./*
