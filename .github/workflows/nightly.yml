# The same as `make test-all`, with one machine for each group.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      groups: ${{ steps.list.outputs.groups }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        shell: bash
        run: .ci/run --list | jq --raw-input --null-input --raw-output '"groups=\([inputs])"' >>"$GITHUB_OUTPUT"
  test:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        group: ${{ fromJSON(needs.list.outputs.groups) }}
    uses: ./.github/workflows/run.yml
    with:
      group: ${{ matrix.group }}
      amount: full
