/** Decides on the lines that `trial init` has proposed, as the owner of a service would who intends them all. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { withLinesAccepted } from '../../src/init/proposed-lines.ts'

/** @returns the outcome of `trial init`, with the exit code 0 if only that decision was missing */
export function withAcceptedLines<T extends { readonly code: number | null; readonly stdout: string }>(
  folder: string,
  outcome: T,
): T {
  if (outcome.code !== 2 || !outcome.stdout.includes('next: remove the `// `')) return outcome
  const file = join(folder, 'trial.config.ts')
  writeFileSync(file, withLinesAccepted(readFileSync(file, 'utf8')))
  return { ...outcome, code: 0 }
}
