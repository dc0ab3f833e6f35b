/**
 * The options of `runTrials`. Each becomes a setting of `trial run`, so that one reader checks the values of both. An
 * option that becomes undefined sets nothing.
 */
import * as z from 'zod/mini'
import type { Schema } from '../base/schema.ts'

const setting = <T>(schema: Schema<T>, write: (value: T) => unknown) => z.pipe(schema, z.transform(write))
const noSetting = (schema: Schema) => setting(schema, () => undefined)

const hasMethod = (value: unknown, name: string): boolean => typeof Object(value)[name] === 'function'
/** Unlike `z.number`, it takes `Infinity`. */
const anyNumber = z.custom<number>(value => typeof value === 'number')
const scalar = (expected?: string) => z.union([z.string(), anyNumber], expected)
const names = z.union([z.string(), z.array(z.string())], 'a list of names')

const TEXT = z.string('a string')
const SWITCH = z.boolean()
const NUMBER = setting(scalar('a number'), String)
const DURATION = z.string("a duration such as '30s'")
const NAMES = setting(names, value => [value].flat())
/** `Infinity` and other large numbers mean "no limit". */
const limit = (most: number) => setting(scalar('a number'), value => String(Number(value) > most ? most : value))

const conditions = z.union(
  [z.string(), z.record(z.string(), z.nullish(z.union([scalar(), z.boolean()])))],
  "a string, or an object such as { latency: '500ms', offsetGaps: true }",
)

function conditionsText(value: z.output<typeof conditions>): string {
  if (typeof value === 'string') return value
  const chosen = Object.entries(value).filter(([, amount]) => amount !== undefined && amount !== false)
  return chosen.map(([name, amount]) => (amount === true ? name : `${name}=${amount}`)).join() || 'none'
}

const marks = z.union(
  [z.string(), z.record(z.string(), scalar().check(z.refine(amount => Number(amount) >= 0, { abort: true })))],
  'an object of marks and counts, or a path',
)

export const RUN_OPTIONS = {
  workload: noSetting(
    z.custom(
      value => typeof value === 'string' || hasMethod(value, 'draw'),
      'a name, or the result of defineService or defineWorkload',
    ),
  ),
  config: noSetting(z.string('a path')),
  regressions: noSetting(z.array(z.string(), 'a list of tokens and paths')),
  signal: noSetting(z.custom(value => hasMethod(value, 'throwIfAborted'), 'an AbortSignal')),
  seeds: limit(1_000_000_000),
  seed: setting(scalar('a string'), value => String(value) || undefined),
  time: DURATION,
  untilFailure: SWITCH,
  maxFailures: limit(1_000_000),
  rounds: NUMBER,
  isolate: SWITCH,
  allowUnisolated: SWITCH,
  allowRealServers: SWITCH,
  faults: setting(names, value => [value].flat().join(',') || 'none'),
  scenario: z.union([z.string(), z.array(z.unknown())], 'a list of steps'),
  at: noSetting(z.string("a request such as 'postgres INSERT awards'")),
  conditions: setting(conditions, conditionsText),
  variant: TEXT,
  faultRate: TEXT,
  beyondBudget: SWITCH,
  exotic: SWITCH,
  configuration: TEXT,
  metadata: TEXT,
  brokers: setting(scalar('a number'), value => (value === 0 ? undefined : String(value))),
  ops: NUMBER,
  simTime: DURATION,
  wire: TEXT,
  defect: NAMES,
  fix: NAMES,
  checkers: NAMES,
  unknown: TEXT,
  failOnClusterBug: SWITCH,
  requireMarks: setting(marks, value => (typeof value === 'string' ? value : undefined)),
  verifyDeterminism: z.union([SWITCH, NUMBER], 'true, false or a number'),
  risks: SWITCH,
  shrink: SWITCH,
  shrinkBudget: limit(1_000_000),
  out: TEXT,
  report: setting(
    z.literal([true, false, 'on-failure', 'never'], 'true or false'),
    value => value === true || value === 'on-failure',
  ),
  trace: TEXT,
  verbose: noSetting(SWITCH),
  jobs: NUMBER,
  shard: TEXT,
  search: TEXT,
  corpus: TEXT,
  saveCorpus: TEXT,
}
