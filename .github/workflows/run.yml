# The steps that the gate and the nightly run share.
name: run
on:
  workflow_call:
    inputs:
      group:
        description: A group of .ci/stages. Without one, the gate and the rotating group run.
        type: string
        default: ""
      amount:
        description: sample or full
        type: string
        default: sample
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.amount == 'full' && 360 || 90 }}
    container:
      # The C++ libraries and linters, and etcd 3.4, are those of Debian 12. The Kubernetes tests create namespaces.
      image: buildpack-deps:bookworm
      options: --init --privileged
    env:
      LANG: C.UTF-8
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the upgrade tests build older commits
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-node@v5
        with:
          node-version: "26"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends maven
      - run: .github/toolchains.sh "$RUNNER_TEMP/toolchains" && echo "$RUNNER_TEMP/toolchains/bin" >>"$GITHUB_PATH"
      - run: git config --global --add safe.directory '*'
      - run: .ci/run ${GROUP:+"$GROUP"}
        env:
          GROUP: ${{ inputs.group }}
          AMOUNT: ${{ inputs.amount }}
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: results-${{ inputs.group || 'submission' }}
          path: |
            target/ci/*.log
            target/test-results/*.xml
            */target/*-reports
            */*/target/*-reports
