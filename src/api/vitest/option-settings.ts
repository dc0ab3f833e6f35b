/** Writes the options of `runTrials` as settings of `trial run`, so that one reader checks the values of both. */
import { inspect } from 'node:util'
import * as z from 'zod/mini'
import { closest } from '../../base/text/closest.ts'
import { expectedBy, type Schema } from '../../base/schema.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignSettings } from '../../campaign/request/campaign-settings.ts'
import { asOption } from '../../campaign/setting-names.ts'
import { RUN_OPTIONS } from '../../definition/run-options-schema.ts'
import type { RunTrialsOptions } from './trial-options.ts'

const OPTIONS: Readonly<Record<keyof RunTrialsOptions, Schema>> = RUN_OPTIONS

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

/** @throws TrialError('usage') for an unknown option, or a value of the wrong type */
export function settingsOf(options: RunTrialsOptions): OptionSettings {
  const given: Record<string, unknown> = typeof options === 'object' ? { ...options } : {}
  const settings: Record<string, unknown> = {}
  const names = new Set<string>()
  for (const [name, schema] of Object.entries(OPTIONS)) {
    const value = given[name] ?? undefined
    if (value === undefined && name !== 'workload') continue
    const { success, data: written } = z.safeParse(schema, value)
    if (!success)
      throw new TrialError(
        'usage',
        // An object may be a definition, with secrets in it.
        `\`${name}\` takes ${expectedBy(schema)}, not ${inspect(value, { depth: -1 })}`,
        'see RunTrialsOptions in docs/reference/api.md',
      )
    names.add(name)
    if (written !== undefined) settings[name] = written
  }
  for (const name of Object.keys(given).filter(one => !Object.hasOwn(OPTIONS, one))) {
    const near = FAST_CHECK_NAMES.get(name) ?? closest(name, Object.keys(OPTIONS))
    // A suite that ignored it could pass without the faults or the regressions that were meant.
    const hint = near ? `did you mean \`${near}\`?` : 'see RunTrialsOptions in docs/reference/api.md'
    throw new TrialError('usage', `runTrials has no option \`${name}\` (${hint})`, hint)
  }
  return { settings, names }
}

/** Names options in a sentence about flags: `--sim-time` becomes `simTime`. */
export function inOptionNames(text: string): string {
  return text.replace(/(?<=^| )--(?:no-)?([a-z-]+)/g, (_, flag: string) => asOption(flag))
}

export function withOptionNames(error: TrialError): TrialError {
  const hint = error.hint && inOptionNames(error.hint)
  // Test runners print only the message.
  return new TrialError(error.code, inOptionNames(error.message) + (hint ? ` (${hint})` : ''), hint)
}
