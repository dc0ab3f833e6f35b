/** Puts the files of a folder of migrations into the order in which their tools run them. */
import { basename } from 'node:path'

/** Matches Flyway's versioned migrations, such as `V1.2__name.sql` or `V1_2__name.sql`. */
const VERSIONED = /^V(\d+(?:[._]\d+)*)(?:__|\.[sS][qQ][lL]$)/
const REPEATABLE = /^R__/
/** These match Flyway's undo migrations, and its baselines, which replace all versions up to their own. */
const UNDO = /^U\d+(?:[._]\d+)*__/
const BASELINE = /^B(\d+(?:[._]\d+)*)__/
const BEFORE = /^before[A-Z]/

const versionOf = (pattern: RegExp, path: string): bigint[] | undefined =>
  pattern.exec(basename(path))?.[1]?.split(/[._]/).map(BigInt)

function compareVersions(a: readonly bigint[], b: readonly bigint[]): number {
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    const difference = (a[i] ?? 0n) - (b[i] ?? 0n)
    if (difference !== 0n) return difference < 0n ? -1 : 1
  }
  return 0
}

const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

/** Compares names by their leading numbers, as golang-migrate and goose do, so `2_a` comes before `10_b`. */
export function compareNames(a: string, b: string): number {
  const [first, second] = [a, b].map(name => /^\d+/.exec(name)?.[0])
  const byNumber = first === undefined || second === undefined ? 0 : compareVersions([BigInt(first)], [BigInt(second)])
  return byNumber || compareText(a, b)
}

/**
 * Flyway runs versions by number, whatever their folders, and then the repeatable migrations. An empty database begins
 * with the latest baseline. Files of other tools keep their order.
 */
export function inFlywayOrder(paths: readonly string[]): readonly string[] {
  const versions = (pattern: RegExp) =>
    paths
      .flatMap(path => {
        const version = versionOf(pattern, path)
        return version === undefined ? [] : [{ path, version }]
      })
      .sort((a, b) => compareVersions(a.version, b.version))
  const versioned = versions(VERSIONED)
  if (versioned.length === 0) return paths
  const baseline = versions(BASELINE).slice(-1)
  const later = versioned.filter(({ version }) => baseline.every(base => compareVersions(version, base.version) > 0))
  const named = (pattern: RegExp): string[] => paths.filter(path => pattern.test(basename(path)))
  const others = paths.filter(path => ![VERSIONED, REPEATABLE, UNDO, BASELINE].some(one => one.test(basename(path))))
  // Flyway's `before` callbacks run first, and so do files such as `00_roles.sql` that prepare the database.
  const isEarly = (path: string): boolean => BEFORE.test(basename(path)) || compareText(basename(path), 'V') < 0
  return [
    ...others.filter(isEarly),
    ...[...baseline, ...later].map(({ path }) => path),
    ...named(REPEATABLE).sort((a, b) => compareText(basename(a), basename(b))),
    ...others.filter(path => !isEarly(path)),
  ]
}
