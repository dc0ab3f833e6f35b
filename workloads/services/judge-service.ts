/** Judges a finished trial of services: by the user's check, or by the default check. */
import type { CheckContext, CheckResult } from '../../checkers/contract.ts'
import type { History } from '../../src/history/operation.ts'
import { judgeByUser, type UserCheck, type UserFinding } from '../scripts/finished-trial.ts'
import { excuseClients, type Sight } from './client-libraries.ts'
import { findUnhandled, type LeftTraces, sentIds, undeclaredNote } from './default-check.ts'
import type { ServiceDefinition } from './definition.ts'
import { ServiceActivity } from './service-activity.ts'
import { ServiceTraffic } from './service-traffic.ts'
import { idsIn, type Trace, Traces } from './traces.ts'

/** Configurations with which Kafka removes records by itself. */
const REMOVES = /^(?:retention\.|cleanup\.policy$)/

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
  const traces = finalTraces(Traces.in(outside), traffic.readTopics, sentIds(history))
  const undeclared = undeclaredTopics(definition, traffic)
  if (definition.check === undefined && traces.length === 0)
    return undecided(
      `the services left nothing that carries the id of a record. ${undeclaredNote(undeclared)}At the end, ${lastWords}`,
    )
  const stalls = [...withoutProgress(traffic, activity)]
  const stuck = stalls.length === 0 ? {} : { stuckAt: traffic.committedOffsets }
  const check =
    definition.check ?? defaultCheck(definition, { traces, undeclared, beginnings: traffic.beginnings, ...stuck })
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
  return excuseClients(result, new Map(seen))
}

/** Whether the finding is of a record that was handled twice, although no aborted copy of it reached a service. */
function isOwnRepetition(finding: UserFinding | null, { abortedIds }: ServiceTraffic): boolean {
  // What a user's check yields has not been looked at yet.
  if (finding?.anomaly !== 'handled-twice') return false
  return !abortedIds.has((finding.evidence as { readonly id?: number } | undefined)?.id ?? -1)
}

/**
 * Traces with an id. What one service writes for another to read is no result yet, unless nothing else carries an id.
 */
function finalTraces(
  traces: readonly Trace[],
  readTopics: ReadonlySet<string>,
  sent: ReadonlySet<number>,
): readonly Trace[] {
  const named = traces.filter(({ text }) => [...idsIn(text)].some(id => sent.has(id)))
  const final = named.filter(({ place }) => ![...readTopics].some(topic => place === `topic ${topic}`))
  return final.length > 0 ? final : named
}

function* withoutProgress(
  { neverRead = [], wasRebalancing }: ServiceTraffic,
  { failedPrograms, lastWords }: ServiceActivity,
): Iterable<UserFinding> {
  if (neverRead.length === 0 && failedPrograms.length === 0 && !wasRebalancing) return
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

function undeclaredTopics({ feeds, writes = [] }: ServiceDefinition, traffic: ServiceTraffic): readonly string[] {
  const declared = new Set([...feeds, ...writes].map(({ name }) => name))
  return [...traffic.writtenTopics].filter(topic => !declared.has(topic))
}

function defaultCheck(
  { feeds }: ServiceDefinition,
  left: Pick<LeftTraces, 'traces' | 'beginnings' | 'undeclared' | 'stuckAt'>,
): UserCheck {
  const fed = new Set(feeds.map(({ name }) => name))
  const isKept = !feeds.some(({ configs = {} }) => Object.keys(configs).some(config => REMOVES.test(config)))
  return ({ log, history }) => findUnhandled({ ...left, log, history, fed, isKept })
}
