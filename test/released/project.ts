/** A copy of the user's project and files that a released commit has made, in a folder of its own. */
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Release } from '../../src/stored/migrations/releases.ts'
import { emptyFolder, trials } from '../cli/run-cli.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

export function releasedProject(release: Release): string {
  const folder = emptyFolder()
  cpSync(fileURLToPath(new URL(`${release}/project`, import.meta.url)), folder, { recursive: true })
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(ROOT, join(folder, 'node_modules/kafka-trial'), 'junction')
  for (const name of ['kafkajs', 'pg', 'fast-check', 'kafka-trial-pglite'])
    symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name), 'junction')
  return folder
}

export const runAll = (cwd: string, ...lines: readonly string[]) =>
  trials(lines.map(line => ({ cwd, args: line.split(' ') })))
