/** Uses the exports and options that the released commit 80e967c2 has added. Compiling it is half of the test. */
import { defineWorkload } from 'kafka-trial'
import type * as trial from 'kafka-trial'
import type { CampaignTotals, RunTrialsOptions, TrialResult } from 'kafka-trial/vitest'

async function writer(context: trial.ScriptContext): Promise<void> {
  const operation: trial.OpenOperation = context.record('write', 1)
  operation.ok(1)
}

const roles: trial.FaultTarget[] = [
  { leaderOf: 'orders', partition: 0 },
  { coordinatorOfGroup: 'mail' },
  { coordinatorOfTransaction: 'mail' },
]

async function nemesis(context: trial.NemesisContext): Promise<void> {
  while (!context.isStopping) {
    const last: trial.ClientOperation | undefined = context.history.at(-1)
    const cut: trial.NemesisFault = context.partition(last?.client ?? context.clients, { from: roles })
    if (cut.skipped === undefined && cut.targets.length > 0) cut.heal()
    context.crash('any-broker', { powerFailure: true })
    context.shutDown('active-controller')
    context.pause('any-client')
    context.skewClock('writer', 100)
    context.slow('writer', 100)
    for (const broker of context.brokers) context.resetConnections(broker)
    await context.sleep(1000 * context.random())
    context.healAll()
  }
}

const named: trial.NamedChecker = { name: 'linearizable', model: 'register', concerns: ({ f }) => f === 'write' }
const own: trial.HistoryChecker = {
  name: 'one-write',
  concerns: ({ f }) => f === 'write',
  *check(operations) {
    if (operations.length > 2) yield { anomaly: 'second-write', title: 'A write was repeated.', operations }
  },
}
export const workload = defineWorkload({
  name: 'own',
  topics: [],
  clients: { writer },
  nemesis,
  checkers: [named, own],
})

/** The rest is only compiled. */
export const definition: trial.ServiceOptions = {
  name: 'mailer',
  entry: 'mailer.cjs',
  strict: true,
  sinks: { mails: { delivery: 'at-least-once' } },
  api: { model: 'register', consistency: 'linearizable', operations: {}, keepsItems: false },
  limits: {
    deadLetters: 0,
    partialDeadLetters: 0,
    rewoundOffsets: 0,
    copies: 0,
    lostRecords: 0,
    skippedRecords: 0,
    partialRequests: 0,
    lastingRefusals: 0,
    mismatchedValues: 0,
    shiftedTimes: 0,
  },
}
export const runOptions: RunTrialsOptions[] = [
  { workload: 'mailer', at: 'POST /send', conditions: { latency: '1s' } },
  { workload, scenario: [{ before: 'OffsetCommit', fault: 'pause', until: 'after JoinGroup' }] },
]
export type Totals = Pick<
  CampaignTotals,
  | 'trials'
  | 'valid'
  | 'invalid'
  | 'unknown'
  | 'known'
  | 'virtualUs'
  | 'events'
  | 'crashes'
  | 'nondeterminism'
  | 'marks'
  | 'anomalies'
  | 'allowedOfUsers'
  | 'sideEffects'
  | 'code'
  | 'faultsAtWork'
  | 'conditions'
  | 'damage'
  | 'notes'
>
export type Result = Pick<
  TrialResult,
  | 'verdict'
  | 'results'
  | 'findings'
  | 'owed'
  | 'history'
  | 'digests'
  | 'checkpoints'
  | 'marks'
  | 'reached'
  | 'faults'
  | 'faultPhase'
  | 'guides'
  | 'skippedFaults'
  | 'choicesFired'
  | 'virtualUs'
  | 'drained'
  | 'checkers'
  | 'violationWithFix'
>
