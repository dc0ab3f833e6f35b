/** A copy of the user's project and files that a released commit has made, in a folder of its own. */
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Release } from '../../src/trial/released/releases.ts'
import { emptyFolder, trials } from '../cli/run-cli.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

export function releasedProject(release: Release): string {
  const folder = emptyFolder()
  cpSync(fileURLToPath(new URL(`${release}/project`, import.meta.url)), folder, { recursive: true })
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(ROOT, join(folder, 'node_modules/kafka-trial'), 'junction')
  for (const client of ['kafkajs', 'pg'])
    symlinkSync(join(ROOT, 'node_modules', client), join(folder, 'node_modules', client), 'junction')
  return folder
}

export const runAll = (cwd: string, ...lines: readonly string[]) =>
  trials(lines.map(line => ({ cwd, args: line.split(' ') })))
