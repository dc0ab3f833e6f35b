/** `--resume`: finds the interrupted campaign that the command line means, and its settings. */
import { buildId } from '../stored/build-id.ts'
import { releaseOfBuild } from '../stored/migrations/releases.ts'
import { type StoredCampaign, storedCampaign } from './campaign-state.ts'
import type { StoredRequest } from './record-schemas.ts'

/** Settings that may change when a campaign goes on: they do not decide what its trials are. */
const FREE = new Set([
  'seeds',
  'time',
  'untilFailure',
  'maxFailures',
  'jobs',
  'shrink',
  'shrinkBudget',
  'requireMarks',
  'unknown',
  'reporter',
  'addReporter',
  'out',
  'report',
  'trace',
  'marks',
  'profile',
])
/** Settings that apply only to this call: they are never taken from the interrupted campaign. */
const OF_THIS_CALL = new Set([
  'resume',
  'redis',
  'watch',
  'list',
  'printConfig',
  'quiet',
  'verbose',
  'color',
  'progress',
  'out',
])

type Flags = Readonly<Record<string, unknown>>

/**
 * The latest campaign in `out` from this build or a release that has the workloads and the settings of this command
 * line; undefined: there is none. `given`: the names of those settings. Those in `FREE` may differ.
 */
export function findCampaign(
  given: readonly string[],
  names: readonly string[],
  flags: Flags,
  out: string,
): StoredCampaign | undefined {
  return storedCampaign(
    out,
    request =>
      (request.build === buildId() || releaseOfBuild(request.build) !== undefined) &&
      isMeant(given, names, flags, request),
  )
}

/** True if a campaign has the workloads and the settings of this command line. */
export function isMeant(
  given: readonly string[],
  names: readonly string[],
  flags: Flags,
  request: StoredRequest,
): boolean {
  const fixed = given.filter(name => !FREE.has(name) && !OF_THIS_CALL.has(name))
  return (
    (names.length === 0 || isSame(names, request.names)) &&
    fixed.every(name => isSame(flags[name], request.flags[name]))
  )
}

/** The settings of the interrupted campaign, except those that this command line gives. */
export function resumedFlags<F extends object>(given: readonly string[], flags: F, { request }: StoredCampaign): F {
  const stored = Object.entries(request.flags).filter(([name]) => !OF_THIS_CALL.has(name) && !given.includes(name))
  return { ...flags, ...Object.fromEntries(stored) }
}

const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)
