/**
 * The corpus of the search that learns, as a file. It holds seeds and variations, not whole plans: a later campaign
 * draws the plans again with its own options and its own version of the workloads.
 */
import { existsSync } from 'node:fs'
import * as z from 'zod/mini'
import { text } from '../../../base/schema.ts'
import { LimitError, withinDepth } from '../../../base/files/input-limits.ts'
import { readWithin } from '../../../base/files/read-file.ts'
import { reasonOf, writeWhole } from '../../../base/files/write-file.ts'
import { decodeFile } from '../../../base/files/file-text.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { variationSchema } from '../../../plan/vary-plan.ts'
import { checkStored } from '../../../stored/check-stored.ts'
import type { Recipe } from './search/knowledge.ts'

const FORMAT = 1
const HINT = 'give a file that `trial run --save-corpus FILE` has written'

const corpusSchema = z.object({
  corpusFormat: z.literal(FORMAT),
  plans: z.array(z.object({ workload: text, seed: text, variations: z.array(variationSchema) })),
})

/**
 * @param mayBeAbsent the campaign writes the same file, and may be the first to do so
 * @throws TrialError('input')
 */
export function readCorpus(path: string, mayBeAbsent: boolean): readonly Recipe[] {
  if (mayBeAbsent && !existsSync(path)) return []
  let value: unknown
  try {
    value = withinDepth(JSON.parse(decodeFile(readWithin('data-size', path), path)), path)
  } catch (error) {
    if (error instanceof LimitError) throw error
    throw new TrialError('input', `cannot read a corpus from '${path}': ${reasonOf(error)}`, HINT)
  }
  checkStored(corpusSchema, value, `'${path}' is no corpus of format ${FORMAT}`, HINT)
  return value.plans
}

/** @throws TrialError('usage' | 'output') */
export function writeCorpus(path: string, plans: readonly Recipe[]): void {
  const lines = plans.map(recipe => `\n${JSON.stringify(recipe)}`)
  writeWhole(path, `{"corpusFormat":${FORMAT},"plans":[${lines.join(',')}\n]}\n`)
}
