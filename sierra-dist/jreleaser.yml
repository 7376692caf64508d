# The release on GitHub. bin/release has built, tested, signed and tagged everything by then, and publisher.sh
# fills in the words between @. central.sh publishes the Maven artifacts.

project:
  name: sierradb
  description: A clustered event store that speaks the Redis protocol.
  license: Apache-2.0
  copyright: The SierraDB project
  authors: [The SierraDB project]
  languages:
    java:
      groupId: "@group@"

release:
  github:
    host: "@host@"
    apiEndpoint: "@api@"
    owner: "@owner@"
    name: "@name@"
    tagName: "v{{projectVersion}}"
    releaseName: "SierraDB {{projectVersion}}"
    skipTag: true
    checksums: false
    update:
      enabled: true
      sections: [ASSETS]
    prerelease:
      pattern: ".*-.*"
    changelog:
      external: "@folder@/NOTES.md"

files:
  globs:
    - directory: "@folder@"
      pattern: "sierradb*"
    - directory: "@folder@"
      pattern: "SHA256SUMS*"
