/**
 * The flags with which a campaign on a fleet is resumed. Redis keeps those that name no file, since it must not decide
 * what this process loads or overwrites. The folder of reports keeps the others, for a resume in the same place.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writeWhole } from '../../replay/run-store/write-file.ts'
import { type ValueCheck, check, isFlag, isListOf, isOptional, isShaped, isString } from '../../base/value-checks.ts'
import { checked, parsed } from '../../campaign/fleet/packing.ts'

type Flags = Readonly<Record<string, unknown>>
type Shape = Readonly<Record<string, ValueCheck<unknown>>>

const all = (expected: ValueCheck<unknown>, names: string): Shape =>
  Object.fromEntries(names.split(' ').map(name => [name, isOptional(expected)]))

const SHARED: Shape = {
  ...all(isString, 'workload time maxFailures shard brokers faults faultRate simTime ops configuration wire metadata'),
  ...all(isString, 'scenario conditions variant'),
  ...all(isListOf(isString), 'checkers defect fix'),
  ...all(isFlag, 'untilFailure shrink report risks marks beyondBudget exotic failOnClusterBug'),
  verifyDeterminism: isOptional(check('a text, true or false', value => isString(value) || isFlag(value))),
  ...Object.fromEntries('seed seeds search shrinkBudget unknown trace'.split(' ').map(name => [name, isString])),
}
const LOCAL: Shape = { ...all(isListOf(isString), 'reporter addReporter'), ...all(isString, 'saveCorpus') }

/** A flag that the campaign lacks is undefined, so that the settings of this machine do not add it. */
const pick = (flags: Flags, shape: Shape): Flags =>
  Object.fromEntries(Object.keys(shape).map(name => [name, flags[name]]))

export const isShared = (name: string): boolean => name in SHARED

/** @throws Error with the first problem */
export const sharedFlags = (flags: Flags): Flags => pick(checked(flags, isShaped(SHARED)), SHARED)

const fileOf = (out: string, id: string): string => join(out, `campaign-${id}.flags.json`)

export function writeLocalFlags(out: string, id: string, flags: Flags): void {
  writeWhole(fileOf(out, id), `${JSON.stringify(pick(flags, LOCAL))}\n`)
}

export function localFlags(out: string, id: string): Flags {
  const flags = existsSync(fileOf(out, id)) ? parsed(readFileSync(fileOf(out, id))) : undefined
  return isShaped({ ...LOCAL, reporter: isListOf(isString) })(flags) ? pick(flags, LOCAL) : {}
}

export const removeLocalFlags = (out: string, id: string): void => rmSync(fileOf(out, id), { force: true })
