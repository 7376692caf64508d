# Runs .ci/run for every pull request and every push to main.
name: pull request

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility tests build earlier releases
          persist-credentials: false
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - uses: actions/setup-node@v5
        with: {node-version: 26}
      - uses: actions/setup-python@v6
        with: {python-version: '3.15'}
      - uses: actions/setup-go@v6
        with: {go-version: '1.27', cache: false}
      - uses: mamba-org/setup-micromamba@v3.1.0 # the release lookup of 3.2.0 fails intermittently
        with: {init-shell: none}
      - name: Run .ci/run as root, which some tests need
        run: sudo --preserve-env --set-home env -u XDG_CONFIG_HOME "PATH=$PATH" .ci/run --all --fail-on-skip
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-reports
          path: |
            target/checks
            **/target/surefire-reports
