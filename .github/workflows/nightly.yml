name: Nightly
on:
  schedule:
    - cron: '0 3 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency: nightly
jobs:
  slow-checks:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - run: npm ci
      # A check that has begun may outlast the budget. The job itself is ended after six hours.
      - run: npm run test:slow -- --budget 4h
        timeout-minutes: 340
      - if: always()
        run: git diff .ci/slow-checks.tsv > "$RUNNER_TEMP/results.patch"
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: results
          path: ${{ runner.temp }}/results.patch
  # The checks run packages of others, so only this job may write to the repository.
  record:
    needs: slow-checks
    if: always()
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          ref: ${{ github.ref }}
          fetch-depth: 0
      - uses: actions/download-artifact@v7
        with:
          name: results
      - run: |
          [ -s results.patch ] || exit 0
          git apply --3way --include=.ci/slow-checks.tsv results.patch
          git -c user.name=github-actions -c user.email=github-actions@users.noreply.github.com \
            commit -m 'Record the results of the slow checks'
          git push
