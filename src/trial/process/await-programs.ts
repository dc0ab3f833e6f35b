/** Waits until each program of a service has started, such as an API and a mailer. */
import { groupBy } from '../../base/group-by.ts'
import { msToUs } from '../../base/time.ts'
import type { LiveCluster } from './live-cluster.ts'
import type { Instance } from './instance-state.ts'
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
