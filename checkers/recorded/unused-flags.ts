/** Finds the flags of `trial check` that none of the chosen checkers reads. */
import type { CheckResult } from '../contract.ts'
import { findChecker, HISTORY_CHECKERS } from '../index.ts'
import type { UnusedOptions } from '../../src/base/unused-options.ts'
import type { CheckSettings } from './check-settings.ts'
import { selectCheckers } from './select-checkers.ts'

/** These flags decide which guarantees a history must keep. */
const GUARANTEE_FLAGS = [
  '--acks',
  '--replication-factor',
  '--min-insync-replicas',
  '--unclean',
  '--no-idempotence',
  '--no-retries',
  '--max-in-flight',
  '--lossy-crashes',
]

const SEARCHING = ['linearizable', 'committed-offsets', 'list-append', 'rw-register']
const DRAINING = ['kafka-log', 'compacted-table', 'exactly-once', 'at-least-once', 'share-group', 'total-queue']

const READERS: readonly (readonly [flags: string[], checkers: string[]])[] = [
  [['--model', '--initial', '--engine'], ['linearizable']],
  [['--explain'], SEARCHING],
  [['--budget'], [...SEARCHING, 'kafka-log']],
  [['--consistency-model'], ['list-append', 'rw-register']],
  [['--version-orders'], ['rw-register']],
  [['--linearizable'], ['set-full']],
  [['--duplicates'], ['total-queue']],
  [['--semantics'], ['exactly-once']],
  [['--total', '--accounts', '--negative-balances'], ['bank']],
  [['--isolation', '--equal-values', '--log-start'], ['kafka-log']],
  [['--drained', '--no-drained'], DRAINING],
]

/** The history of a served session, or of a running cluster, holds its own configuration. */
export const overriddenFlags = (results: readonly CheckResult[]): UnusedOptions | false =>
  results.length > 0 &&
  results.every(({ owed }) => owed !== undefined) && {
    flags: [...GUARANTEE_FLAGS, '--isolation', '--log-start'],
    why: 'is overridden by the configuration that the history holds',
  }

export function unusedFlags(settings: CheckSettings): (UnusedOptions | false)[] {
  const chosen = new Set(settings.checkers.map(name => findChecker(name).name))
  const hasGuarantees = HISTORY_CHECKERS.some(({ name }) => chosen.has(name))
  return [
    ...READERS.map(
      ([flags, names]) =>
        !names.some(name => chosen.has(name)) && { flags, why: `is for --checkers ${names.join(' or ')}` },
    ),
    !hasGuarantees && { flags: GUARANTEE_FLAGS, why: 'is for histories of Kafka' },
    selectCheckers(settings).every(({ keys }) => keys === 'none') && {
      flags: ['--independent', '--no-independent'],
      why: 'is for checkers that can check each key separately',
    },
    { flags: ['--follower-reads'], why: 'changes none of the guarantees that are checked' },
  ]
}
