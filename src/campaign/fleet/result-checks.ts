/** Checks the results that come from Redis: summaries from workers, and the records of a campaign that is resumed. */
import { ExitCode } from '../../base/exit-code.ts'
import {
  check,
  isCount,
  isFields,
  isFlag,
  isListOf,
  isNullOr,
  isNumber,
  isOneOf,
  isOptional,
  isShaped,
  isString,
  isText,
} from '../../base/value-checks.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import { isScenario } from '../../plan/sweep/scenario.ts'
import { planProblem } from '../../trial/input/plan-problems.ts'
import { NOTE_LEVELS } from '../../trial/users/notes.ts'
import { COMPARISON_METHODS } from '../../trial/users/sink-coverage.ts'
import { emptyTotals } from '../subjects/totals.ts'
import type { CampaignJob, TrialSummary } from '../subjects/trial-summary.ts'
import { JOB } from './messages.ts'
import { unpack } from './packing.ts'
import { isCodeCounts } from '../../base/code-counts.ts'
import { VALUE_EXEMPTIONS } from '../../../checkers/exemptions.ts'
import { RUN_KINDS } from '../../plan/conditions/run-list.ts'
import { isSeedOrigin } from '../../replay/seed-origin.ts'

export const isCounts = check('an object of numbers', value => isFields(value) && Object.values(value).every(isNumber))
const isOutcomes = (one: unknown): boolean => isFields(one) && [one['ok'], one['fail'], one['info']].every(isCount)
const isStats = check('counts by function', value => isFields(value) && Object.values(value).every(isOutcomes))
const isTexts = isListOf(isString)
const isAbsent = check('absent', value => value === undefined)

const isRole = isOneOf('result', 'dead-letter', 'bookkeeping')
const isUncomparedReason = isOneOf(...Object.keys(VALUE_EXEMPTIONS))

const isSinkCoverage = isShaped({
  sink: isString,
  role: isRole,
  method: isOptional(isOneOf(...Object.keys(COMPARISON_METHODS))),
  reason: isOptional(isUncomparedReason),
  canHideLoss: isOptional(isFlag),
  compared: isTexts,
  uncompared: isListOf(isShaped({ column: isString, reason: isUncomparedReason })),
})

const isStaleness = isShaped({ reads: isCount, staleReads: isCount, maxStaleUs: isNumber })

const isSinkCounts = isShaped({
  api: isOptional(
    isShaped({ consistency: isTexts, calls: isCount, succeeded: isCounts, staleness: isOptional(isStaleness) }),
  ),
  unchecked: isOptional(isTexts),
  unfed: isOptional(isTexts),
  steps: isOptional(isCounts),
  copies: isOptional(isCount),
  records: isCount,
  requests: isOptional(isCount),
  orderedPairs: isOptional(isCount),
  places: isListOf(
    isShaped({
      place: isString,
      reached: isCount,
      isRequired: isFlag,
      role: isOptional(isRole),
      absent: isOptional(isCounts),
    }),
  ),
  state: isOptional(isListOf(isSinkCoverage)),
  uncomparedRecords: isOptional(isCount),
})

const isNote = isShaped({
  kind: isOneOf(...Object.keys(NOTE_LEVELS)),
  sink: isOptional(isString),
  amount: isNumber,
  text: isString,
})
const isDamage = isShaped({
  limit: isText,
  amount: isCount,
  text: isString,
  token: isNullOr(isText),
  command: isString,
})
const isCause = isShaped({ code: isText, text: isString, source: isOptional(isString), fix: isOptional(isString) })
const isNeededSetting = isShaped({ name: isText, value: isString, standard: isString })

/** Tokens become parts of commands and names of folders. */
const isToken = check('a token', value => isText(value) && /^[\w-]+$/.test(value))

const isByCondition = (isValue: (value: unknown) => boolean) =>
  check(
    'an object with the names of conditions',
    all =>
      isFields(all) &&
      Object.entries(all).every(([key, value]) => CATALOGUE.some(({ name }) => name === key) && isValue(value)),
  )
const isConditions = isByCondition(isCount)
const INPUT = { conditions: isConditions, variant: isOptional(isText) }
const RISK = { anomaly: isText, title: isString, token: isNullOr(isToken), command: isString }
const isWrongClock = isShaped({
  host: isText,
  by: isText,
  aheadMs: isOptional(isNumber),
  driftPpm: isOptional(isNumber),
})
const CLOCKS = { wrongClocks: isOptional(isShaped({ text: isString, clocks: isListOf(isWrongClock) })) }
const CONDITIONS = {
  stated: isOptional(isByCondition(value => isCount(value) || isFlag(value))),
  risks: isListOf(isShaped({ ...INPUT, ...RISK, ...CLOCKS, report: isNullOr(isString) })),
  gaps: isOptional(
    isListOf(isShaped({ kind: isOneOf(...RUN_KINDS), name: isString, result: isText, unstated: isTexts })),
  ),
  inapplicable: isOptional(isByCondition(isString)),
  notTried: isOptional(isByCondition(isString)),
  undecided: isOptional(isByCondition(isString)),
  droppedVariants: isOptional(isFields),
  errorPaths: isOptional(isFields),
  unstatedUpdates: isOptional(isListOf(isString)),
}
const EXTREMES = { largestPassed: isConditions, smallestFailed: isByCondition(isConditions) }

const COUNTS = {
  virtualUs: isNumber,
  events: isNumber,
  operations: isOptional(isCount),
  stats: isOptional(isStats),
  marks: isCounts,
  anomalies: isCounts,
  allowedOfUsers: isOptional(isCounts),
  code: isOptional(isCodeCounts),
  sideEffects: isOptional(isSinkCounts),
  notes: isOptional(isListOf(isNote)),
  damage: isOptional(isListOf(isDamage)),
}

export const isTotals = isShaped({
  ...Object.fromEntries(Object.keys(emptyTotals()).map(name => [name, isCount])),
  ...COUNTS,
  conditions: isOptional(isShaped({ ...CONDITIONS, ...EXTREMES, variants: isTexts })),
  faultsAtWork: isOptional(isCounts),
})

const isChoice = isShaped({ ...INPUT, conditions: isOptional(isConditions), scenario: isOptional(isScenario) })

const TRIAL = {
  ...JOB,
  ...COUNTS,
  verdict: isOneOf('valid', 'invalid', 'unknown'),
  wallMs: isNumber,
  digest: isString,
  reached: isOptional(isShaped({ situations: isString, struck: isListOf(isListOf(isNumber)) })),
  known: isListOf(isShaped({ anomaly: isString, mend: isString, link: isString })),
  owed: isTexts,
  reason: isOptional(isString),
  reasonCode: isOptional(isString),
  experiment: isOptional(
    isShaped({
      faults: isScenario,
      isInjected: isFlag,
      isWeak: isOptional(isFlag),
      points: isTexts,
      sweep: isTexts,
      pruned: isOptional(isCount),
    }),
  ),
  conditions: isOptional(isShaped({ ...CONDITIONS, runs: isListOf(isShaped({ ...INPUT, isValid: isFlag })) })),
  choice: isOptional(isChoice),
  origin: isOptional(isSeedOrigin),
  token: isOptional(isToken),
  scheduleLength: isOptional(isCount),
  isAfterSchedule: isOptional(isFlag),
  hasProbes: isOptional(isFlag),
  countsFrom: isOptional(isCount),
  cause: isOptional(isText),
  followUps: isOptional(isCount),
  guided: isOptional(isTexts),
  nondeterminism: isOptional(isShaped({ first: isString, second: isString, checkpoint: isCount })),
  crash: isOptional(isString),
  mistake: isOptional(isShaped({ message: isString, hint: isOptional(isString), code: isOptional(isString) })),
  reported: isAbsent,
}

const isFinding = isShaped({
  anomaly: isText,
  checker: isString,
  status: isOneOf('bad', 'allowed', 'known'),
  title: isString,
  guarantee: isNullOr(isString),
  steps: isListOf(isShaped({ text: isString })),
  contradiction: isString,
  key: isOptional(isString),
  causes: isOptional(isListOf(isCause)),
})

const isSize = isShaped({
  operations: isCount,
  faults: isCount,
  servers: isCount,
  partitions: isCount,
  virtualUs: isNumber,
})

const isPlan = check(
  'a plan',
  value => planProblem(value) === undefined && isShaped({ served: isAbsent })(value),
  value => ({ place: '', value, accepted: `a plan that can run (${planProblem(value) ?? 'it is a recording'})` }),
)

const isFailure = isShaped({
  token: isOptional(isToken),
  finding: isFinding,
  followed: isOptional(isFinding),
  plan: isPlan,
  result: isShaped({ findings: isListOf(isFinding), digests: isShaped({ events: isText, history: isText }) }),
  remaining: isListOf(
    isShaped({
      element: isShaped({ kind: isText }),
      text: isString,
      without: isOneOf('passes', 'still fails', 'not tested'),
    }),
  ),
  removed: isTexts,
  before: isSize,
  after: isSize,
  executions: isCount,
  cutShort: isFlag,
})

const isSummary = isShaped({ ...TRIAL, failure: isOptional(isFailure), clusterBug: isOptional(isFailure) })

const isFound = isShaped({
  token: isNullOr(isToken),
  anomaly: isText,
  clusterNote: isOptional(isString),
  digest: isString,
  title: isString,
  key: isNullOr(isString),
  workload: isText,
  seed: isText,
  command: isString,
  report: isNullOr(isString),
  text: isString,
  verboseText: isOptional(isString),
  story: isOptional(isTexts),
  why: isOptional(isString),
  accept: isOptional(isString),
  program: isOptional(isString),
  needs: isOptional(isShaped({ settings: isListOf(isNeededSetting), actions: isTexts })),
  causes: isOptional(isListOf(isCause)),
  labelled: isOptional(isShaped({ story: isTexts, why: isString, faults: isString, causes: isListOf(isCause) })),
  faults: isOptional(isString),
  reason: isString,
  isRepeated: isFlag,
  error: isOptional(isOneOf(...Object.values(ExitCode))),
})

export const isRecord = isShaped({ ...TRIAL, failure: isOptional(isFound), clusterBug: isOptional(isFound) })

/** @throws Error unless `packed` has a valid summary for each of these trials */
export function readSummaries(packed: string, trials: readonly CampaignJob[]): TrialSummary[] {
  const summaries = unpack<TrialSummary>(Buffer.from(packed, 'base64'), isSummary)
  const isOf = ({ index, seed, workload }: CampaignJob, summary: TrialSummary): boolean =>
    summary.index === index && summary.seed === seed && summary.workload === workload
  if (summaries.length !== trials.length || !trials.every((trial, at) => isOf(trial, summaries[at]!)))
    throw new Error('it is about other trials')
  if (summaries.some(({ verdict, failure }) => (verdict === 'invalid') !== (failure !== undefined)))
    throw new Error('its verdict and its failure do not agree')
  return summaries
}
