/**
 * The flags with which a campaign on a fleet is resumed. Redis keeps those that name no file, since it must not decide
 * what this process loads or overwrites. The folder of reports keeps the others, for a resume in the same place.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod/mini'
import { fits, type Schema } from '../../base/schema.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import { checked, parsed } from '../../campaign/fleet/packing.ts'

type Flags = Readonly<Record<string, unknown>>
type Shape = Readonly<Record<string, Schema>>

const all = (expected: Schema, names: string): Shape =>
  Object.fromEntries(names.split(' ').map(name => [name, z.optional(expected)]))

const SHARED: Shape = {
  ...all(
    z.string(),
    'workload time maxFailures shard brokers faults faultRate simTime ops configuration wire metadata',
  ),
  ...all(z.string(), 'scenario conditions variant'),
  ...all(z.array(z.string()), 'checkers defect fix'),
  ...all(z.boolean(), 'untilFailure shrink report risks marks beyondBudget exotic failOnClusterBug'),
  verifyDeterminism: z.optional(z.union([z.string(), z.boolean()])),
  ...Object.fromEntries('seed seeds search shrinkBudget unknown trace'.split(' ').map(name => [name, z.string()])),
}
const LOCAL: Shape = { ...all(z.array(z.string()), 'reporter addReporter'), ...all(z.string(), 'saveCorpus') }

/** A flag that the campaign lacks is undefined, so that the settings of this machine do not add it. */
const pick = (flags: Flags, shape: Shape): Flags =>
  Object.fromEntries(Object.keys(shape).map(name => [name, flags[name]]))

export const isShared = (name: string): boolean => name in SHARED

/** @throws Error with the first problem */
export const sharedFlags = (flags: Flags): Flags => pick(checked(flags, z.object(SHARED)), SHARED)

const fileOf = (out: string, id: string): string => join(out, `campaign-${id}.flags.json`)

export function writeLocalFlags(out: string, id: string, flags: Flags): void {
  writeWhole(fileOf(out, id), `${JSON.stringify(pick(flags, LOCAL))}\n`)
}

export function localFlags(out: string, id: string): Flags {
  const flags = existsSync(fileOf(out, id)) ? parsed(readFileSync(fileOf(out, id))) : undefined
  return fits(z.object({ ...LOCAL, reporter: z.array(z.string()) }), flags) ? pick(flags, LOCAL) : {}
}

export const removeLocalFlags = (out: string, id: string): void => rmSync(fileOf(out, id), { force: true })
