# Runs bin/release for a version that somebody types in. docs/internals/releasing.md names the secrets.
name: release

on:
  workflow_dispatch:
    inputs:
      version:
        description: Version, such as 0.12.0
        required: true
      publish:
        description: Publish it; otherwise this is a dry run
        type: boolean
        default: false

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      # Zulu's has the jmods that Temurin's has not.
      - id: arm64
        uses: actions/setup-java@v5
        with: {distribution: zulu, java-version: 25, architecture: aarch64}
      - uses: actions/setup-java@v5
        with: {distribution: zulu, java-version: 25}
      - name: Take the key, and log in for the image
        if: inputs.publish
        env:
          SECRET_KEY: ${{ secrets.RELEASE_SECRET_KEY }}
          USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          gpg --batch --import <<<"$SECRET_KEY"
          echo "RELEASE_KEY=$(gpg --list-secret-keys --with-colons | awk -F: '$1 == "fpr" { print $10; exit }')" >>"$GITHUB_ENV"
          registry=$(sed -n 's|^image=\([^/]*\).*|\1|p' sierra-dist/publisher.properties)
          docker login --username "$USERNAME" --password-stdin "$registry" <<<"$PASSWORD"
      - name: Release
        env:
          VERSION: ${{ inputs.version }}
          PUBLISH: ${{ inputs.publish && '--publish' || '' }}
          RELEASE_ARM64_JDK: ${{ steps.arm64.outputs.path }}
          JRELEASER_GITHUB_TOKEN: ${{ github.token }}
          MAVENCENTRAL_USERNAME: ${{ secrets.MAVENCENTRAL_USERNAME }}
          MAVENCENTRAL_PASSWORD: ${{ secrets.MAVENCENTRAL_PASSWORD }}
        run: bin/release "$VERSION" ${PUBLISH:+"$PUBLISH"}
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: target/release
