/**
 * The registry: every checker by name, for `--checkers`, `trial list checkers` and the trial runner.
 *
 * List a new checker in `HISTORY_CHECKERS` for trials, or in `RECORDED_CHECKERS` for `trial check`. It only checks
 * workloads that name it in their `checkers`. Its anomalies go into a file in catalogue/, which anomalies.ts must list,
 * and the types of their evidence into evidence/. Name its reads and writes in recorded/operation-roles.ts.
 */
import { TrialError } from '../src/base/trial-error.ts'
import { bankChecker } from './collections/bank-checker.ts'
import { counterChecker } from './collections/counter-checker.ts'
import { DELIVERY_SEMANTICS, exactlyOnceChecker } from './collections/exactly-once-checker.ts'
import { groupsChecker } from './groups/groups-checker.ts'
import { membersChecker } from './groups/members-checker.ts'
import { queueChecker } from './collections/queue-checker.ts'
import { setChecker } from './collections/set-checker.ts'
import { setFullChecker } from './collections/set-full-checker.ts'
import { shareGroupChecker } from './groups/share-group-checker.ts'
import { transactionalIdsChecker } from './collections/transactional-ids-checker.ts'
import { uniqueIdsChecker } from './collections/unique-ids-checker.ts'
import { compactedTableChecker } from './compaction/compacted-table-checker.ts'
import type { Checker } from './contract.ts'
import { expiryChecker } from './expiry/expiry-checker.ts'
import { listAppendChecker } from './isolation/list-append-checker.ts'
import { rwRegisterChecker } from './isolation/rw-register-checker.ts'
import { casRegisterChecker } from './linearizability/cas-register-checker.ts'
import { committedOffsetsChecker } from './linearizability/committed-offsets-checker.ts'
import { linearizabilityChecker } from './linearizability/linearizability-checker.ts'
import { MODELS } from './linearizability/models.ts'
import { MONITORS } from './invariants/invariants.ts'
import { kafkaLogChecker } from './kafka-log/kafka-log-checker.ts'
import { probeChecker } from './probe/probe-checker.ts'

export interface CheckerEntry {
  readonly name: string
  readonly describes: string
  /**
   * `history`: checks the operations of clients; `monitor`: observes every node while a trial runs; `liveness`: checks
   * the state at the end; `recorded`: checks histories of other data types, only in `trial check`.
   */
  readonly kind: 'history' | 'monitor' | 'liveness' | 'recorded'
}

/** Checkers for the histories of trials. */
export const HISTORY_CHECKERS: readonly Checker[] = [
  kafkaLogChecker,
  compactedTableChecker,
  ...DELIVERY_SEMANTICS.map(exactlyOnceChecker),
  groupsChecker,
  membersChecker,
  transactionalIdsChecker,
  shareGroupChecker,
  committedOffsetsChecker,
  // Accounts of the workload `bank` start with 0, so transfers overdraw them.
  bankChecker({ negativeBalances: true }),
  expiryChecker,
  probeChecker,
  casRegisterChecker,
]

/** Checkers for histories that were recorded elsewhere, with their default options. */
export const RECORDED_CHECKERS: readonly Checker[] = [
  linearizabilityChecker(MODELS['register']!),
  listAppendChecker,
  rwRegisterChecker,
  setChecker,
  setFullChecker(),
  queueChecker(),
  uniqueIdsChecker,
  counterChecker,
]

export const CHECKERS: readonly CheckerEntry[] = [
  ...HISTORY_CHECKERS.map(({ name, describes }): CheckerEntry => ({ name, describes, kind: 'history' })),
  ...MONITORS.map(({ name, describes }): CheckerEntry => ({ name, describes, kind: 'monitor' })),
  { name: 'broker-assertion', describes: 'no server stops at a failed assertion', kind: 'monitor' },
  {
    name: 'liveness',
    describes:
      'after recovery, partitions have leaders and full ISRs, requests have responses, and consumers reach the end',
    kind: 'liveness',
  },
  ...RECORDED_CHECKERS.map(({ name, describes }): CheckerEntry => ({ name, describes, kind: 'recorded' })),
]

const TRIAL_CHECKERS = CHECKERS.filter(({ kind }) => kind !== 'recorded')

/** Names that stand for several checkers. */
export const CHECKER_GROUPS: Readonly<Record<string, readonly string[]>> = {
  all: TRIAL_CHECKERS.map(({ name }) => name),
  'black-box': TRIAL_CHECKERS.filter(({ kind }) => kind !== 'monitor').map(({ name }) => name),
  invariants: TRIAL_CHECKERS.filter(({ kind }) => kind === 'monitor').map(({ name }) => name),
}

/** Jepsen's names for checkers that have another name here. */
const ALIASES: ReadonlyMap<string, string> = new Map([['kafka', 'kafka-log']])

/** Finds a checker of histories by name. Throws TrialError('usage') when there is none. */
export function findChecker(name: string): Checker {
  const all = [...HISTORY_CHECKERS, ...RECORDED_CHECKERS]
  const checker = all.find(one => one.name === (ALIASES.get(name) ?? name))
  if (checker === undefined)
    throw new TrialError(
      'usage',
      `There is no checker of histories named ${name}.`,
      `There are: ${all.map(one => one.name).join(', ')}.`,
    )
  return checker
}

export interface SelectedCheckers {
  readonly history: readonly Checker[]
  /** Names of monitors, for `new Invariants(context, names)`. */
  readonly monitors: readonly string[]
  readonly liveness: boolean
  /** All selected names; each group is replaced by its members. */
  readonly names: ReadonlySet<string>
}

/** Throws TrialError('usage') at a name that is neither a checker nor a group. */
export function selectCheckers(names: readonly string[]): SelectedCheckers {
  const wanted = new Set<string>()
  for (const name of names) {
    const group = Object.hasOwn(CHECKER_GROUPS, name)
      ? CHECKER_GROUPS[name]!
      : TRIAL_CHECKERS.some(entry => entry.name === name)
        ? [name]
        : undefined
    if (group === undefined) {
      throw new TrialError(
        'usage',
        `There is no checker ${name}.`,
        `Checkers: ${TRIAL_CHECKERS.map(entry => entry.name).join(', ')}; groups: ` +
          `${Object.keys(CHECKER_GROUPS).join(', ')}.`,
      )
    }
    for (const one of group) wanted.add(one)
  }
  return {
    history: HISTORY_CHECKERS.filter(({ name }) => wanted.has(name)),
    monitors: MONITORS.map(({ name }) => name).filter(name => wanted.has(name)),
    liveness: wanted.has('liveness'),
    names: wanted,
  }
}
