name: Kafka Trial
on:
  push:
  schedule:
    - cron: '0 3 * * *'
jobs:
  trial:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 22
          cache: npm
      - run: npm ci
      - run: npx trial run --time 10m --reporter pretty,github,junit=reports/results.xml,html=reports/index.html
        env:
          # A push takes its commit as seed. Each night takes a new one, also when nothing was pushed.
          TRIAL_SEED: ${{ github.event_name == 'schedule' && github.run_id || '@git' }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: kafka-trial
          path: reports
