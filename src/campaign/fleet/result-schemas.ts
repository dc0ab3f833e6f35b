/** Checks the results that come from Redis: summaries from workers, and the records of a campaign that is resumed. */
import * as z from 'zod/mini'
import { count, nullOr, type Schema, text } from '../../base/schema.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import { scenarioSchema } from '../../plan/sweep/scenario.ts'
import { planProblem } from '../../stored/plans/plan-problems.ts'
import { NOTE_KINDS } from '../../trial/users/notes.ts'
import { COMPARISON_METHODS } from '../../trial/users/sink-coverage.ts'
import { emptyTotals } from '../subjects/totals.ts'
import type { CampaignJob, TrialSummary } from '../subjects/trial-summary.ts'
import { JOB } from './messages.ts'
import { unpack } from './packing.ts'
import { codeCountsSchema } from '../../base/runtime/code-counts.ts'
import { VALUE_EXEMPTIONS } from '../../../checkers/exemptions.ts'
import { RUN_KINDS } from '../../plan/conditions/run-list.ts'
import { seedOriginSchema } from '../../stored/seeds/seed-origin.ts'
import type { Plan } from '../../plan/plan.ts'
import { KNOWN_SOURCES } from '../../../checkers/known-source.ts'
import { ASSUMPTION_CODES } from '../../../checkers/assumptions.ts'

export const countsSchema = z.record(z.string(), z.number())
const statsSchema = z.record(z.string(), z.object({ ok: count, fail: count, info: count }))
const textsSchema = z.array(z.string())
const absentSchema = z.optional(z.never('absent'))

const roleSchema = z.enum(['result', 'dead-letter', 'bookkeeping'])
const uncomparedReasonSchema = z.literal(Object.keys(VALUE_EXEMPTIONS))

const sinkCoverageSchema = z.object({
  sink: z.string(),
  role: roleSchema,
  method: z.optional(z.literal(Object.keys(COMPARISON_METHODS))),
  reason: z.optional(uncomparedReasonSchema),
  canHideLoss: z.optional(z.boolean()),
  compared: textsSchema,
  uncompared: z.array(z.object({ column: z.string(), reason: uncomparedReasonSchema })),
})

const stalenessSchema = z.object({ reads: count, staleReads: count, maxStaleUs: z.number() })

const sinkCountsSchema = z.object({
  api: z.optional(
    z.object({
      consistency: textsSchema,
      calls: count,
      succeeded: countsSchema,
      staleness: z.optional(stalenessSchema),
    }),
  ),
  unchecked: z.optional(textsSchema),
  unfed: z.optional(textsSchema),
  reads: z.optional(textsSchema),
  timers: z.optional(textsSchema),
  unreadFiles: z.optional(textsSchema),
  steps: z.optional(countsSchema),
  copies: z.optional(count),
  records: count,
  requests: z.optional(count),
  orderedPairs: z.optional(count),
  places: z.array(
    z.object({
      place: z.string(),
      reached: count,
      isRequired: z.boolean(),
      role: z.optional(roleSchema),
      absent: z.optional(countsSchema),
    }),
  ),
  state: z.optional(z.array(sinkCoverageSchema)),
  uncomparedRecords: z.optional(count),
})

const noteSchema = z.object({
  kind: z.literal(NOTE_KINDS),
  sink: z.optional(z.string()),
  amount: z.number(),
  text: z.string(),
})
const damageSchema = z.object({
  limit: text,
  amount: count,
  text: z.string(),
  token: nullOr(text),
  command: z.string(),
})
const causeSchema = z.object({
  code: text,
  text: z.string(),
  source: z.optional(z.string()),
  fix: z.optional(z.string()),
})
const neededSettingSchema = z.object({ name: text, value: z.string(), standard: z.string() })

/** Tokens become parts of commands and names of folders. */
const tokenSchema = z.string('a token').check(z.regex(/^[\w-]+$/))

const byCondition = (value: Schema) => z.partialRecord(z.enum(CATALOGUE.map(({ name }) => name)), value)
const conditionsSchema = byCondition(count)
const INPUT = { conditions: conditionsSchema, variant: z.optional(text) }
const RISK = { anomaly: text, title: z.string(), token: nullOr(tokenSchema), command: z.string() }
const wrongClockSchema = z.object({
  host: text,
  by: text,
  aheadMs: z.optional(z.number()),
  driftPpm: z.optional(z.number()),
})
const CLOCKS = { wrongClocks: z.optional(z.object({ text: z.string(), clocks: z.array(wrongClockSchema) })) }
const CONDITIONS = {
  stated: z.optional(byCondition(z.union([count, z.boolean()]))),
  risks: z.array(z.object({ ...INPUT, ...RISK, ...CLOCKS, report: nullOr(z.string()) })),
  gaps: z.optional(
    z.array(z.object({ kind: z.literal(RUN_KINDS), name: z.string(), result: text, unstated: textsSchema })),
  ),
  inapplicable: z.optional(byCondition(z.string())),
  notTried: z.optional(byCondition(z.string())),
  undecided: z.optional(byCondition(z.string())),
  droppedVariants: z.optional(z.object({})),
  errorPaths: z.optional(z.object({})),
  unstatedUpdates: z.optional(z.array(z.string())),
}
const EXTREMES = { largestPassed: conditionsSchema, smallestFailed: byCondition(conditionsSchema) }

const COUNTS = {
  virtualUs: z.number(),
  events: z.number(),
  operations: z.optional(count),
  stats: z.optional(statsSchema),
  marks: countsSchema,
  anomalies: countsSchema,
  allowedOfUsers: z.optional(countsSchema),
  code: z.optional(codeCountsSchema),
  sideEffects: z.optional(sinkCountsSchema),
  notes: z.optional(z.array(noteSchema)),
  assumptions: z.optional(z.array(z.object({ code: z.literal(ASSUMPTION_CODES), subject: z.string() }))),
  damage: z.optional(z.array(damageSchema)),
}

export const totalsSchema = z.object({
  ...Object.fromEntries(Object.keys(emptyTotals()).map(name => [name, count])),
  ...COUNTS,
  conditions: z.optional(z.object({ ...CONDITIONS, ...EXTREMES, variants: textsSchema })),
  faultsAtWork: z.optional(countsSchema),
})

const choiceSchema = z.object({
  ...INPUT,
  conditions: z.optional(conditionsSchema),
  scenario: z.optional(scenarioSchema),
})

const TRIAL = {
  ...JOB,
  ...COUNTS,
  verdict: z.enum(['valid', 'invalid', 'unknown']),
  wallMs: z.number(),
  digest: z.string(),
  reached: z.optional(z.object({ situations: z.string(), struck: z.array(z.array(z.number())) })),
  known: z.array(z.object({ anomaly: z.string(), source: z.enum(KNOWN_SOURCES), fix: z.string(), link: z.string() })),
  owed: textsSchema,
  reason: z.optional(z.string()),
  reasonCode: z.optional(z.string()),
  experiment: z.optional(
    z.object({
      faults: scenarioSchema,
      isInjected: z.boolean(),
      isWeak: z.optional(z.boolean()),
      points: textsSchema,
      sweep: textsSchema,
      pruned: z.optional(count),
    }),
  ),
  conditions: z.optional(z.object({ ...CONDITIONS, runs: z.array(z.object({ ...INPUT, isValid: z.boolean() })) })),
  choice: z.optional(choiceSchema),
  origin: z.optional(seedOriginSchema),
  token: z.optional(tokenSchema),
  scheduleLength: z.optional(count),
  requiredLength: z.optional(count),
  isAfterSchedule: z.optional(z.boolean()),
  isBeforeLastRequired: z.optional(z.boolean()),
  hasEmptySweep: z.optional(z.boolean()),
  hasProbes: z.optional(z.boolean()),
  countsFrom: z.optional(count),
  cause: z.optional(text),
  likeness: z.optional(z.string()),
  isUntraced: z.optional(z.boolean()),
  followUps: z.optional(count),
  guided: z.optional(textsSchema),
  nondeterminism: z.optional(z.object({ first: z.string(), second: z.string(), checkpoint: count })),
  crash: z.optional(z.string()),
  mistake: z.optional(z.object({ message: z.string(), hint: z.optional(z.string()), code: z.optional(z.string()) })),
  reported: absentSchema,
}

const findingSchema = z.object({
  anomaly: text,
  checker: z.string(),
  status: z.enum(['bad', 'allowed', 'known']),
  title: z.string(),
  guarantee: nullOr(z.string()),
  steps: z.array(z.object({ text: z.string() })),
  contradiction: z.string(),
  key: z.optional(z.string()),
  causes: z.optional(z.array(causeSchema)),
})

const sizeSchema = z.object({
  operations: count,
  faults: count,
  servers: count,
  partitions: count,
  virtualUs: z.number(),
})

const whyNoPlan = (value: unknown): string | undefined =>
  planProblem(value) ?? ((value as Plan).served === undefined ? undefined : 'it is a recording')
const runnablePlanSchema = z.custom(value => whyNoPlan(value) === undefined, {
  error: ({ input }) => `a plan that can run (${whyNoPlan(input)})`,
})

const failureSchema = z.object({
  token: z.optional(tokenSchema),
  finding: findingSchema,
  followed: z.optional(findingSchema),
  plan: runnablePlanSchema,
  result: z.object({ findings: z.array(findingSchema), digests: z.object({ events: text, history: text }) }),
  remaining: z.array(
    z.object({
      element: z.object({ kind: text }),
      text: z.string(),
      without: z.enum(['passes', 'still fails', 'not tested']),
    }),
  ),
  removed: textsSchema,
  before: sizeSchema,
  after: sizeSchema,
  executions: count,
  cutShort: z.boolean(),
})

const summarySchema = z.object({
  ...TRIAL,
  failure: z.optional(failureSchema),
  clusterBug: z.optional(failureSchema),
  early: z.optional(
    z.object({ causes: z.array(causeSchema), waitsUntil: z.optional(count), needsNoFault: z.optional(z.boolean()) }),
  ),
})

export const foundSchema = z.object({
  token: nullOr(tokenSchema),
  anomaly: text,
  clusterNote: z.optional(z.string()),
  digest: z.string(),
  title: z.string(),
  key: nullOr(z.string()),
  workload: text,
  seed: text,
  command: z.string(),
  report: nullOr(z.string()),
  text: z.string(),
  verboseText: z.optional(z.string()),
  story: z.optional(textsSchema),
  why: z.optional(z.string()),
  accept: z.optional(z.string()),
  program: z.optional(z.string()),
  needs: z.optional(z.object({ settings: z.array(neededSettingSchema), actions: textsSchema })),
  causes: z.optional(z.array(causeSchema)),
  labelled: z.optional(
    z.object({ story: textsSchema, why: z.string(), faults: z.string(), causes: z.array(causeSchema) }),
  ),
  faults: z.optional(z.string()),
  reason: z.string(),
  isRepeated: z.boolean(),
  error: z.optional(z.literal(Object.values(ExitCode))),
})

export const recordSchema = z.object({
  ...TRIAL,
  failure: z.optional(foundSchema),
  clusterBug: z.optional(foundSchema),
})

/** @throws Error unless `packed` has a valid summary for each of these trials */
export function readSummaries(packed: string, trials: readonly CampaignJob[]): TrialSummary[] {
  const summaries = unpack<TrialSummary>(Buffer.from(packed, 'base64'), summarySchema)
  const isOf = ({ index, seed, workload }: CampaignJob, summary: TrialSummary): boolean =>
    summary.index === index && summary.seed === seed && summary.workload === workload
  if (summaries.length !== trials.length || !trials.every((trial, at) => isOf(trial, summaries[at]!)))
    throw new Error('it is about other trials')
  if (summaries.some(({ verdict, failure }) => (verdict === 'invalid') !== (failure !== undefined)))
    throw new Error('its verdict and its failure do not agree')
  return summaries
}
