/** Writes the options of `runTrials` as settings of `trial run`, so that one reader checks the values of both. */
import { inspect } from 'node:util'
import { closest } from '../../base/closest.ts'
import { isPlainObject } from '../../base/kinds.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignSettings } from '../../campaign/request/campaign-settings.ts'
import type { RunTrialsOptions } from './trial-options.ts'

interface ValueType {
  readonly described: string
  accepts(value: unknown): boolean
  /** @returns undefined: the value sets nothing */
  toSetting(value: never): unknown
}

const type = (
  described: string,
  accepts: ValueType['accepts'],
  toSetting: ValueType['toSetting'] = () => undefined,
): ValueType => ({ described, accepts, toSetting })

const isText = (value: unknown): value is string => typeof value === 'string'
const isScalar = (value: unknown): boolean => isText(value) || typeof value === 'number'
const isAmount = (value: unknown): boolean => isScalar(value) && Number(value) >= 0
const isTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText)
const isNames = (value: unknown): boolean => isText(value) || isTexts(value)
const isConditionValue = (value: unknown): boolean => isScalar(value) || typeof (value ?? false) === 'boolean'
const hasMethod = (value: unknown, name: string): boolean => typeof Object(value)[name] === 'function'

const TEXT = type('a string', isText, String)
const NUMBER = type('a number', isScalar, String)
const NUMBER_OR_RANDOM = type('a number', isScalar, value => (value === 0 ? undefined : String(value)))
const DURATION = type("a duration such as '30s'", isText, String)
const SWITCH = type('true or false', value => typeof value === 'boolean', Boolean)
const NAMES = type('a list of names', isNames, value => [value].flat())
const FAULTS = type('a list of names', isNames, value => [value].flat().join(',') || 'none')
const CONDITIONS = type(
  "a string, or an object such as { latency: '500ms', offsetGaps: true }",
  value => isText(value) || (isPlainObject(value) && Object.values(value).every(isConditionValue)),
  (value: string | object) => {
    if (isText(value)) return value
    const chosen = Object.entries(value).filter(([, amount]) => amount !== undefined && amount !== false)
    return chosen.map(([name, amount]) => (amount === true ? name : `${name}=${amount}`)).join() || 'none'
  },
)
/** `Infinity` and other large numbers mean "no limit". */
const limit = (most: number): ValueType => type('a number', isScalar, value => String(value > most ? most : value))

const OPTIONS: Readonly<Record<keyof RunTrialsOptions, ValueType>> = {
  workload: type(
    'a name, or the result of defineService or defineWorkload',
    one => isText(one) || hasMethod(one, 'draw'),
  ),
  config: type('a path', isText),
  regressions: type('a list of tokens and paths', isTexts),
  signal: type('an AbortSignal', value => hasMethod(value, 'throwIfAborted')),
  seeds: limit(1_000_000_000),
  seed: type('a string', isScalar, value => String(value) || undefined),
  time: DURATION,
  untilFailure: SWITCH,
  maxFailures: limit(1_000_000),
  rounds: NUMBER,
  isolate: SWITCH,
  allowRealServers: SWITCH,
  faults: FAULTS,
  scenario: type(
    'a list of steps',
    value => isText(value) || Array.isArray(value),
    value => value,
  ),
  at: type("a request such as 'postgres INSERT awards'", isText),
  conditions: CONDITIONS,
  variant: TEXT,
  faultRate: TEXT,
  beyondBudget: SWITCH,
  exotic: SWITCH,
  configuration: TEXT,
  metadata: TEXT,
  brokers: NUMBER_OR_RANDOM,
  ops: NUMBER,
  simTime: DURATION,
  wire: TEXT,
  defect: NAMES,
  fix: NAMES,
  checkers: NAMES,
  unknown: TEXT,
  failOnClusterBug: SWITCH,
  requireMarks: type(
    'an object of marks and counts, or a path',
    value => isText(value) || (isPlainObject(value) && Object.values(value).every(isAmount)),
    value => (isText(value) ? value : undefined),
  ),
  verifyDeterminism: type(
    'true, false or a number',
    value => SWITCH.accepts(value) || isScalar(value),
    value => (isScalar(value) ? String(value) : value),
  ),
  risks: SWITCH,
  shrink: SWITCH,
  shrinkBudget: limit(1_000_000),
  out: TEXT,
  report: type(
    'true or false',
    value => SWITCH.accepts(value) || value === 'on-failure' || value === 'never',
    value => value === true || value === 'on-failure',
  ),
  trace: TEXT,
  jobs: NUMBER,
  shard: TEXT,
  search: TEXT,
  corpus: TEXT,
  saveCorpus: TEXT,
}

/** Parameters of `fc.assert`, which users of fast-check try first. */
const FAST_CHECK_NAMES = new Map([
  ['numRuns', 'seeds'],
  ['interruptAfterTimeLimit', 'time'],
  ['examples', 'regressions'],
])

export interface OptionSettings {
  readonly settings: Partial<CampaignSettings>
  /** The options that have a value. */
  readonly names: ReadonlySet<string>
}

/** @throws TrialError('usage') for a value of the wrong type */
export function settingsOf(options: RunTrialsOptions, warn: (sentence: string) => void): OptionSettings {
  const given: Record<string, unknown> = typeof options === 'object' ? { ...options } : {}
  const settings: Record<string, unknown> = {}
  const names = new Set<string>()
  for (const [name, { described, accepts, toSetting }] of Object.entries(OPTIONS)) {
    const value = given[name] ?? undefined
    if (value === undefined && name !== 'workload') continue
    if (!accepts(value))
      throw new TrialError(
        'usage',
        // An object may be a definition, with secrets in it.
        `\`${name}\` takes ${described}, not ${inspect(value, { depth: -1 })}`,
        'see RunTrialsOptions in docs/reference/api.md',
      )
    names.add(name)
    const written = toSetting(value as never)
    if (written !== undefined) settings[name] = written
  }
  for (const name of Object.keys(given).filter(one => !Object.hasOwn(OPTIONS, one))) {
    const near = FAST_CHECK_NAMES.get(name) ?? closest(name, Object.keys(OPTIONS))
    warn(`warning: runTrials ignores the unknown option \`${name}\`${near ? `; did you mean \`${near}\`?` : ''}`)
  }
  return { settings, names }
}

/** Names options in a sentence about flags: `--sim-time` becomes `simTime`. */
export function inOptionNames(text: string): string {
  return text.replace(/(?<=^| )--(?:no-)?([a-z-]+)/g, (_, flag: string) => {
    const name = flag.replace(/-(\w)/g, (_dash, letter: string) => letter.toUpperCase())
    return `\`${name}\``
  })
}

export function withOptionNames(error: TrialError): TrialError {
  const hint = error.hint && inOptionNames(error.hint)
  // Test runners print only the message.
  return new TrialError(error.code, inOptionNames(error.message) + (hint ? ` (${hint})` : ''), hint)
}
