# See docs/internals/releases.md.
name: CI

on:
  push:
    branches: [main]
    tags: ['v[0-9]+.[0-9]+.[0-9]+']
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          # The tests build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - name: Check that the tag matches the version
        if: github.ref_type == 'tag'
        run: |
          version=$(jq --raw-output .version package.json)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version."
            exit 1
          fi
      - name: Free disk space for the virtual machine
        run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with:
          node-version: 24
      - uses: mamba-org/setup-micromamba@d6abac32e3a0d16ca7161790b7c20e0167cfdae8 # v3.2.0
        with:
          micromamba-binary-path: ${{ runner.temp }}/micromamba/micromamba
          init-shell: none
      - uses: lima-vm/lima-actions/setup@55627e31b78637bf254a8b2a14da8ea7d12564e5 # v1.1.0
      - name: Start Debian 12
        timeout-minutes: 15
        run: .github/start-debian.sh "$RUNNER_TEMP/micromamba/micromamba"
      - name: Run the tests
        run: limactl shell --workdir=/ debian sudo --login /srv/skep/.ci/run

  package:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    # The accelerator is compiled by the same clang as in the tests.
    container: node:24-bookworm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: apt-get update -q && apt-get install -q --yes --no-install-recommends clang linux-libc-dev
      - run: npm ci --no-audit --no-fund
      - run: npm run package
      # The build only warns if it cannot compile it.
      - name: Check that the accelerator was compiled
        run: test -s deploy/dist/release/bpf/accelerator.o
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6
        with:
          name: skep-${{ github.ref_name }}
          path: |
            deploy/dist/*.deb
            deploy/dist/*.tar.gz
            deploy/dist/*.tgz
            deploy/dist/SHA256SUMS
          if-no-files-found: error
