/**
 * Supports a service that consists of several programs, such as an API and a mailer. It waits until each program has
 * started, and reports the programs whose work no fault can hit.
 */
import { groupBy } from '../../../base/group-by.ts'
import { msToUs } from '../../../base/time.ts'
import type { InjectionPoint } from '../../../config/injection-point.ts'
import type { Sweep } from '../../../plan/sweep/sweep.ts'
import type { Program } from '../../../service/definition/programs.ts'
import type { LiveCluster } from './live-cluster.ts'
import type { Instance } from './instance-state.ts'
import type { ProcessBaseline } from './process-baseline.ts'
import type { ExperimentResult } from './sweep-results.ts'
import { MAX_FAILED_STARTS, scaledTimeout, START_MS, STARTUP_SILENCE_MS } from './wait-limits.ts'

const instancesByProgram = (cluster: LiveCluster): ReadonlyMap<string | undefined, readonly Instance[]> =>
  groupBy([...cluster.instances.values()], ({ program }) => program)

/**
 * Waits for all programs, because a consumer that begins at the end of its topic would miss the first records if it
 * were still starting. The first run does not know which programs read, so a silent program counts as started.
 * @param readingPrograms the programs that have read topics in an earlier run
 * @returns why the service cannot work, or undefined if all programs have started
 */
export async function awaitPrograms(
  cluster: LiveCluster,
  readingPrograms?: readonly string[],
): Promise<string | undefined> {
  for (const program of readingPrograms ?? []) cluster.readingPrograms.add(program)
  const isSilent = ({ lastActivityAt }: Instance): boolean =>
    cluster.now - lastActivityAt >= msToUs(scaledTimeout(STARTUP_SILENCE_MS))
  // An instance that starts late may still be starting when all readers are at work.
  const startsLate = (instance: Instance): boolean =>
    cluster.hostsOf(instance.program).some(host => cluster.instances.get(host) === instance && cluster.startsLate(host))
  const hasStarted = (instance: Instance): boolean =>
    instance.isReading ||
    (instance.isRunning &&
      !cluster.mustRead(instance) &&
      ((readingPrograms !== undefined && !startsLate(instance)) || isSilent(instance)))
  // A program may exit a few times because it needs another program that is still starting.
  const hasFailed = (instance: Instance): boolean =>
    !hasStarted(instance) && instance.exitCount >= 3 * MAX_FAILED_STARTS
  const isSettled = (): boolean => [...cluster.instances.values()].every(one => hasStarted(one) || hasFailed(one))
  await cluster.until(isSettled, scaledTimeout(START_MS))
  const [failed] = [...instancesByProgram(cluster)].find(([, all]) => all.every(hasFailed)) ?? []
  return failed && `the program ${failed} ends as soon as it has started`
}

const programsWithPoints = ({ points }: ProcessBaseline): ReadonlySet<string | undefined> =>
  new Set(points.flatMap(({ kind, program }) => (kind === 'start' ? [] : program)))

/** Reports a program that handles records, but whose writes cannot be traced, so that their loss would go unnoticed. */
export function whyProgramUnchecked(baseline: ProcessBaseline | undefined): readonly string[] {
  const program = baseline?.writingPrograms?.find(one => !programsWithPoints(baseline).has(one))
  if (program === undefined) return []
  return [
    `the program ${program} fetches records and writes, but none of its writes could be traced to a record of the ` +
      'input. Let the records between the programs contain the id, or test that program alone',
  ]
}

/** Names the programs that no fault has hit. A service with one program has no such list. */
export function programCoverage(
  programs: readonly Pick<Program, 'name'>[],
  points: readonly InjectionPoint[],
  tried: readonly Pick<ExperimentResult, 'experiment' | 'isInjected'>[] = [],
): Pick<Sweep, 'programsWithoutFaults'> {
  if (programs.length < 2) return {}
  const hit = new Set(
    tried.flatMap(({ experiment, isInjected }) => (isInjected ? experiment.map(({ point }) => point) : [])),
  )
  const isHit = (program: string): boolean => points.some(one => one.program === program && hit.has(one.name))
  return { programsWithoutFaults: programs.map(({ name }) => name).filter(name => !isHit(name)) }
}

/** Warns of programs that the input has not reached, and of programs that share a database only in the trial. */
export function programWarnings(programs: readonly Program[], baseline?: ProcessBaseline): readonly string[] {
  if (programs.length < 2 || baseline === undefined) return []
  const tested = programsWithPoints(baseline)
  const untested = programs.flatMap(({ name }) =>
    tested.has(name) ? [] : `the input led to no read or write of the program ${name}, so its work was not tested`,
  )
  return untested
}
