/** Says to which commit the results of checks belong. */
import { execFileSync, spawnSync } from 'node:child_process'
import { type Run, TABLE } from './table.ts'

const ALL_BUT_TABLE = ['--', '.', `:!${TABLE}`]

/**
 * @returns a function that gives the current commit and time, unless the files differ from that commit or have done so
 * at an earlier call. Later commits that change only the table do not matter.
 */
export function watchCommit(cwd: string): () => Run | undefined {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd, encoding: 'utf8' }).trim()
  const run = { commit: git('rev-parse', '--short=9', 'HEAD'), time: `${new Date().toISOString().slice(0, 16)}Z` }
  // Untracked files count only here, because a check may leave some behind.
  let isClean = git('status', '--porcelain', ...ALL_BUT_TABLE) === ''
  return () => {
    isClean &&= spawnSync('git', ['diff', '--quiet', run.commit, ...ALL_BUT_TABLE], { cwd }).status === 0
    return isClean ? run : undefined
  }
}
