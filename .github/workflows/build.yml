# This workflow has passed actionlint, but has never run.
# It runs the quick tests, because .ci/run needs root on Debian 12.
name: Build

on:
  push:
    branches: [main]
    tags: ["**"]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25", cache: maven}
      - run: mvn --batch-mode --no-transfer-progress verify

  packages:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25", cache: maven}
      - name: Install the compiler for arm64
        run: sudo apt-get update && sudo apt-get install --yes gcc-aarch64-linux-gnu libc6-dev-arm64-cross
      - name: Build the packages and the image
        run: mvn --batch-mode --no-transfer-progress -Dunchecked -DskipTests -Pimage package
      - name: Query the image
        run: docker compose up --no-build --wait && docker compose exec -T db psql app -c 'SELECT version()'
      - uses: actions/upload-artifact@v4
        with: {name: packages, path: distribution/target/packages, if-no-files-found: error, compression-level: 0}
