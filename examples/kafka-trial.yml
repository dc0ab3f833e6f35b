name: Kafka Trial
on:
  push:
    branches:
      - main
      - master
  pull_request:
  schedule:
    - cron: 0 3 * * *
jobs:
  trial:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: package.json
          cache: npm
      - run: npm ci
      - name: Cache the result of PostgreSQL's initdb
        uses: actions/cache@v5
        with:
          path: ~/.cache/kafka-trial/postgres-*
          key: kafka-trial-pglite@0.6.3
      - run: npx trial run --reporter pretty,github,junit=reports/results.xml,html=reports/index.html ${{ github.event_name != 'schedule' && '--no-risks' || '' }}
        env:
          # Pull requests and pushes keep their seed. Each night takes a new one.
          TRIAL_SEED: ${{ github.event_name == 'schedule' && github.run_id || 'fixed' }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: kafka-trial
          path: |
            reports
            !reports/**/session.jsonl*
