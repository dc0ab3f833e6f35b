/** The checks of the project `e2e`, each with its program. docs/internals/scripts.md describes them. */
export const CHECKS: Readonly<Record<string, string>> = {
  campaign: 'scripts/campaign.mjs',
  'known-issues': 'test/e2e/known-issues/check-rates.ts',
  porcupine: 'test/e2e/porcupine/check-porcupine.ts',
  wire: 'scripts/check-wire.mjs',
  fuzz: 'scripts/fuzz.mjs',
  kafka: 'test/e2e/kafka/check-kafka.ts',
  counterexamples: 'test/e2e/kafka/check-counterexamples.ts',
  cluster: 'test/e2e/kafka/check-cluster.ts',
  install: 'scripts/check-install.mjs',
  runners: 'test/e2e/runners/check-runners.ts',
  versions: 'test/e2e/runners/check-versions.ts',
  windows: 'test/e2e/runners/check-windows.ts',
  docs: 'scripts/docs/check-commands.ts',
  site: 'scripts/docs/check-site.ts',
  nodes: 'scripts/check-nodes.mjs',
  browser: 'scripts/check-browser.mjs',
  clients: 'scripts/check-clients.mjs',
  libraries: 'test/e2e/libraries/check-libraries.ts',
  librdkafka: 'test/e2e/librdkafka/check-librdkafka.ts',
  fleet: 'test/e2e/fleet/check-fleet.ts',
  outbox: 'test/e2e/postgres/check-outbox.ts',
  stores: 'test/e2e/stores/check-stores.ts',
  languages: 'test/e2e/languages/check-languages.ts',
  pins: 'test/e2e/pins/check-pins.ts',
  state: 'test/e2e/state/check-state.ts',
  combinations: 'test/e2e/combinations/check-combinations.ts',
  services: 'scripts/check-services.mjs',
}

declare module 'vitest' {
  interface ProvidedContext {
    /** The arguments after `--`: the name of a check, and its options. */
    checkArguments: string[]
  }
}
