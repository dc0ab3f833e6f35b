/** Judges a finished trial of services: by the user's check, or by the default check. */
import type { CheckContext, CheckResult } from '../../checkers/contract.ts'
import type { History } from '../../src/history/operation.ts'
import { judgeByUser, type UserFinding } from '../scripts/finished-trial.ts'
import { excuseClients, type Sight } from './client-libraries.ts'
import { findUnhandled, processedRecords, undeclaredNote } from './default-check.ts'
import type { ServiceDefinition } from './definition.ts'
import { isStuck, leftTraces } from './left-traces.ts'
import { comparisonIn } from './lost-results.ts'
import { countPlaces } from './required-places.ts'
import { ServiceActivity } from './service-activity.ts'
import { ServiceTraffic } from './service-traffic.ts'
import { Traces } from './traces.ts'

/** @param entries the files that the programs start with, by their names */
export function judgeService(
  definition: ServiceDefinition,
  history: History,
  context: CheckContext,
  outside: ReadonlyMap<string, unknown>,
  entries: ReadonlyMap<string, string>,
): CheckResult {
  const { name, requires = ['read-stays'] } = definition
  const undecided = (reason: string): CheckResult => {
    return { checker: name, verdict: 'unknown', findings: [], counts: {}, reason }
  }
  if (!context.drained) return undecided('the final drain did not reach the end, so the log is not known')
  const traffic = ServiceTraffic.in(outside)
  const activity = ServiceActivity.in(outside)
  const { lastWords } = activity
  if (traffic === undefined || traffic.reads === 0)
    return undecided(`no service ever got a record: ${beganLate(traffic)}${lastWords}`)
  const left = leftTraces(definition, history, outside, traffic)
  const { required, missed } = comparisonIn(outside)
  const sideEffects = countPlaces(
    processedRecords({ ...left, traces: Traces.in(outside) }),
    required,
    (definition.writes ?? []).map(topic => `topic ${topic.name}`),
  )
  if (definition.check === undefined && left.traces.length === 0) {
    const note = undeclaredNote(left.undeclared)
    const reason = `the services left nothing that carries the id of a record. ${note}At the end, ${lastWords}`
    return { ...undecided(reason), sideEffects }
  }
  const stalls = [...withoutProgress(traffic, activity)]
  const check = definition.check ?? (() => findUnhandled({ ...left, missed }))
  let hasOwnRepetition = false
  const result = judgeByUser(
    {
      name,
      check: function* (trial) {
        yield* stalls
        for (const finding of check(trial)) {
          hasOwnRepetition ||= isOwnRepetition(finding, traffic)
          yield finding
        }
      },
      requires,
    },
    history,
    context,
    outside,
  ).result
  // Aborted records excuse only their own copies.
  const counts = (sight: Sight): boolean => !hasOwnRepetition || sight !== 'two aborted transactions'
  const seen = [...traffic.sights].map(
    ([program, sights]) => [entries.get(program) ?? '', new Set([...sights].filter(counts))] as const,
  )
  return { ...excuseClients(result, new Map(seen)), sideEffects }
}

/** Whether the finding is of a record that was handled twice, although no aborted copy of it reached a service. */
function isOwnRepetition(finding: UserFinding | null, { abortedIds }: ServiceTraffic): boolean {
  // What a user's check yields has not been looked at yet.
  if (finding?.anomaly !== 'handled-twice') return false
  return !abortedIds.has((finding.evidence as { readonly id?: number } | undefined)?.id ?? -1)
}

function* withoutProgress(traffic: ServiceTraffic, activity: ServiceActivity): Iterable<UserFinding> {
  if (!isStuck(traffic, activity)) return
  const { neverRead = [] } = traffic
  const { failedPrograms, lastWords } = activity
  yield {
    anomaly: 'no-progress',
    title:
      neverRead.length > 0
        ? `The services never read all records of ${neverRead.join(', ')}.`
        : failedPrograms.length > 0
          ? `The services did not stay up: all processes of ${failedPrograms.join(' and ')} ended with an error.`
          : 'The group of the services was still in a rebalance when their time was over.',
    because: `All faults had ended, and the cluster worked; however, ${lastWords}.`,
    evidence: { neverRead },
  }
}

/** Many clients begin at the end of a topic by default. Ends with a blank. */
const beganLate = (traffic: ServiceTraffic | undefined): string =>
  [...(traffic?.beginnings.values() ?? [])].some(offset => offset > 0)
    ? 'they began to read at the end of the topics, after all records (kafkajs: set `fromBeginning: true`); '
    : ''
