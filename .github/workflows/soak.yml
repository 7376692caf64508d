# Runs the long tests and all cases of the tests that .ci/run samples, and measures coverage, once a week and on demand.
name: soak

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 350 # the five hours include the installations and the exhaustive tests
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25, cache: maven}
      - uses: actions/setup-node@v5
        with: {node-version: 26}
      - uses: actions/setup-python@v6
        with: {python-version: '3.15'}
      - uses: actions/setup-go@v6
        with: {go-version: '1.27', cache: false}
      - uses: mamba-org/setup-micromamba@v3.1.0 # the release lookup of 3.2.0 fails intermittently
        with: {init-shell: none}
      - name: Run dev/soak as root, which the installations and the disk and network faults need
        run: sudo --preserve-env --set-home env -u XDG_CONFIG_HOME "PATH=$PATH" dev/soak --for 5h --fail-on-skip

  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: ./mvnw -Pcoverage verify
      - uses: actions/upload-artifact@v7
        with:
          name: coverage
          path: target/coverage
          if-no-files-found: error
