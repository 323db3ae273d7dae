version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    groups:
      # Pekko refuses to start with mixed versions. docs/internals/testing.md names the tests to run after its upgrade.
      pekko:
        patterns: ["org.apache.pekko:*"]
      # Netty's native library must have the version that Netty expects.
      netty:
        patterns: ["io.netty:*"]
      # A new version changes the bundled PostgreSQL, so it gets a pull request of its own.
      postgresql:
        patterns: ["io.zonky.test.postgres:*"]
      others:
        patterns: ["*"]
        exclude-patterns: ["org.apache.pekko:*", "io.netty:*", "io.zonky.test.postgres:*"]
        update-types: [minor, patch]
    ignore:
      # Stored databases need their major version.
      - dependency-name: "io.zonky.test.postgres:*"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
