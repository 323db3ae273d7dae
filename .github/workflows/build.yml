# This workflow has never run.
name: Build

on: [push, pull_request]

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25", cache: maven}
      - run: sh distribution/maven.sh /tmp/maven && echo /tmp/maven/bin >>"$GITHUB_PATH"
      - run: mvn --batch-mode --no-transfer-progress -Dchecked verify

  image:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - name: Build the Dockerfile
        run: docker compose build
      - name: Query the image
        run: docker compose up --no-build --wait && docker compose exec -T db psql app -c 'SELECT version()'
      - if: failure()
        run: docker compose logs

  release:
    if: github.ref_type == 'tag'
    strategy:
      fail-fast: false
      matrix:
        steps: [readme static-checks image deployment, sql control console, storage client, faults, cluster]
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    # The tests need root on Debian 12, and create namespaces. Their overlays cannot lie on the container's own overlay.
    container:
      image: debian:12
      options: --privileged --init --shm-size 2g
      volumes: [/tmp, /var/tmp, /var/lib/containers]
    steps:
      - name: Install Git and Maven
        run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git maven
      # The tests build the previous release from the history.
      - uses: actions/checkout@v5
        with: {fetch-depth: 0}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25"}
      - run: sh distribution/maven.sh /tmp/maven && echo /tmp/maven/bin >>"$GITHUB_PATH"
      - uses: actions/setup-node@v5
        with: {node-version: "26"}
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none, micromamba-binary-path: /usr/local/bin/micromamba}
      - name: Run these steps
        run: |
          git config --global --add safe.directory '*'
          .ci/release --record release-record ${{ matrix.steps }}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: release-record-${{ strategy.job-index }}
          path: release-record

  packages:
    if: github.ref_type == 'tag'
    needs: [test, image, release]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25", cache: maven}
      - run: sh distribution/maven.sh /tmp/maven && echo /tmp/maven/bin >>"$GITHUB_PATH"
      - name: Install the compiler for arm64
        run: sudo apt-get update && sudo apt-get install --yes gcc-aarch64-linux-gnu libc6-dev-arm64-cross
      - name: Build the packages
        run: mvn --batch-mode --no-transfer-progress -DskipTests package
      - uses: actions/upload-artifact@v7
        with: {name: packages, path: distribution/target/packages, if-no-files-found: error, compression-level: 0}
