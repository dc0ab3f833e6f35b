/**
 * Short ids for the tokens of real processes and clients. The name of the run folder cannot serve as their id, because
 * it stands for the recording, whereas the token starts the current code.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { asRunName } from '../../base/secrets/run-names.ts'
import { isShortId } from '../../base/names/token-form.ts'
import { PLAN_FILE, orNone } from './run-folder.ts'
import type { PlanFile } from '../plans/plan-file.ts'

/** The id is a hash, because the tokens of one service all begin alike. */
export const shortIdOf = (token: string): string =>
  asRunName(token.slice(0, 2) + createHash('sha256').update(token).digest('hex').slice(0, 10))

/** @param outs the folders in which runs are kept */
export function findShortId(id: string, outs: readonly string[]) {
  if (!isShortId(id)) return undefined
  for (const folder of outs.flatMap(out => orNone(() => readdirSync(out)).map(name => join(out, name)))) {
    const [file] = orNone(() => [JSON.parse(readFileSync(join(folder, PLAN_FILE), 'utf8')) as PlanFile])
    const token = file?.experiment
    if (typeof token === 'string' && shortIdOf(token) === id) return { folder, token }
  }
  return undefined
}
