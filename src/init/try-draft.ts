/** Tries a draft in one short run without faults and with one instance, and returns what the service did. */
import type { FinishedRun, Workload } from '../../workloads/contract.ts'
import { parseSink, sinkName } from '../base/sink-name.ts'
import { msToUs } from '../base/time.ts'
import type { TrialError } from '../base/trial-error.ts'
import type { Plan } from '../plan/plan.ts'
import { evaluateConfig } from '../trial/input/load-config.ts'
import { runControl } from '../trial/run-plan.ts'
import { baselinePlan } from '../trial/users/control-runs.ts'
import { POSTGRES_DATABASE } from '../service/databases/postgres-host.ts'
import { AMOUNT_VALUES, SHARED_NUMBERS } from '../service/feeds/samples/sample-fields.ts'
import type { RunObservation } from '../service/observation/observation.ts'
import { CALLER_HOST } from '../service/requests/sent-requests.ts'
import { ROW_WRITES } from '../service/row-writes.ts'
import { TRACES } from '../service/traces.ts'
import { noRequestedTopics, REQUESTED_TOPICS } from '../service/traffic/requested-topics.ts'
import { TRAFFIC } from '../service/traffic/service-traffic.ts'
import { newWatch, SERVICE_WATCH } from '../service/watch.ts'
import { configText } from './config-text.ts'
import type { Draft, DraftFeed, Observed, RunOptions } from './draft.ts'
import { Tables } from './records/tables.ts'
import { hasLooped } from './repetitions.ts'
import { observeRun } from '../service/observation/observe-run.ts'
import { locateSteps, withTopicsAsResults } from '../service/observation/locate-steps.ts'
import { Sinks } from '../service/definition/sinks.ts'

/** A definition needs a feed, even if nobody reads it. */
export const NO_TOPIC = 'trial-init'
const RECORDS_PER_TOPIC = 4
export const MAX_ROUTES = 8
/** Nobody may read the feeds, or a handler may fail for ever: the run would last until its time is over. */
const SETTLE_MS = 30_000
/** A service has joined its group by then, so that it also gets the records if it begins at the end of a topic. */
const FIRST_SEND_US = msToUs(12_000)
const BETWEEN_SENDS_US = msToUs(50)

export interface ConfigPlace {
  /** Where the config will be; nothing is written. */
  readonly file: string
  /** The way from there to the project, such as `./`. */
  readonly root: string
  /** The folder of the config, if it is below the project. */
  readonly here?: string
}

export async function tryDraft(
  draft: Draft,
  { file, root, here }: ConfigPlace,
  { given, settleMs = SETTLE_MS, restarts = false }: RunOptions = {},
): Promise<Observed> {
  const hasInput = draft.feeds.length > 0 || ('requests' in draft.fields && draft.writes.length > 0)
  const feeds: readonly DraftFeed[] = hasInput ? draft.feeds.map(checked) : [{ topic: NO_TOPIC, fields: {} }]
  const fields = { ...draft.fields, instances: '1', restart: restarts ? "'always'" : "'never'" }
  const [watch, topics] = [newWatch(), noRequestedTopics()]
  const outside = new Map([...(given ?? []), ...SERVICE_WATCH.given(watch), ...REQUESTED_TOPICS.given(topics)])
  const seen = { ...watch, topics, refusal: undefined }
  try {
    const workload = (await evaluateConfig(configText({ ...draft, feeds, fields }, root, here), file)).workloads![0]!
    const names = feeds.map(({ topic }) => topic)
    const each = Math.max(...feeds.map(recordsNeeded), RECORDS_PER_TOPIC)
    const run = await runControl(planOf(workload, names, each, settleMs), workload, outside)
    const isStuck = watch.ends.length > 0 || (TRAFFIC.in(run.outside)?.neverRead ?? []).length > 0
    return {
      ...seen,
      isStuck,
      ...workOf(run, draft),
      tables: tablesOf(run),
      outside: run.outside,
    }
  } catch (error) {
    return { ...seen, ...NO_WORK, refusal: refusalOf(error as TrialError), isStuck: true, tables: [], outside }
  }
}

/** @throws the error itself, unless another definition could avoid it */
export function refusalOf(error: TrialError): Observed['refusal'] {
  // By its name: the config may have loaded this package a second time.
  if (!(error instanceof Error) || error.name !== 'TrialError' || error.code === 'output') throw error
  return { message: error.message, hint: error.hint }
}

/** Each kind gets two records, and each shared entity several. */
const recordsNeeded = ({ records }: DraftFeed): number =>
  (records?.kinds.length ?? 1) * (records?.shared === undefined ? 2 : 3 * SHARED_NUMBERS.length) +
  (records?.amounts?.length ? AMOUNT_VALUES : 0)

/** The feed without `checked: false`: the try is to show what its records do. */
export const checked = ({ fields: { checked: _, ...fields }, ...feed }: DraftFeed): DraftFeed => ({ ...feed, fields })

/** Each topic gets the same number of records, one topic after the other. */
function planOf(workload: Workload, topics: readonly string[], each: number, settleMs: number): Plan {
  const plan = baselinePlan(workload, each * Math.max(topics.length, 1))
  const sends = plan.operations
    .filter(operation => operation.f === 'send')
    .map((send, index) => {
      const size = Math.floor(index / each) % topics.length
      return { ...send, topic: topics[size]!, size, at: FIRST_SEND_US + index * BETWEEN_SENDS_US }
    })
  const requests = requestsOf(workload, plan).map((request, index) => ({
    ...request,
    at: FIRST_SEND_US + (sends.length + index) * BETWEEN_SENDS_US,
  }))
  const chaosUs = FIRST_SEND_US + (sends.length + requests.length + 1) * BETWEEN_SENDS_US
  return {
    ...plan,
    operations: [...plan.operations.filter(({ f }) => f !== 'send' && f !== 'request'), ...sends, ...requests],
    timing: { ...plan.timing, chaosUs, settleUs: msToUs(settleMs) },
  }
}

/** As many for each route as a topic gets records. @param plan has their client, and other operations with ids */
function requestsOf(workload: Workload, { operations, clients }: Plan): Plan['operations'] {
  if (!clients.some(({ host }) => host === CALLER_HOST)) return []
  const all = baselinePlan(workload, MAX_ROUTES).operations.filter(operation => operation.f === 'request')
  const routes = [...new Map(all.map(request => [request.route, request])).values()]
  const first = Math.max(...operations.map(({ id }) => id)) + 1
  return routes
    .flatMap(request => Array.from({ length: RECORDS_PER_TOPIC }, () => request))
    .map((request, index) => ({ ...request, id: first + index }))
}

function tablesOf({ outside }: FinishedRun): readonly string[] {
  const database = POSTGRES_DATABASE.in(outside)
  return database === undefined
    ? []
    : new Tables(database).names().map(name => sinkName('table', name.replaceAll('"', '')))
}

/** Redis keys are left out: they may be claims or caches, and only `redis.results` makes them results. */
function writtenSinks({ steps, writes }: RunObservation): readonly string[] {
  const start = Math.min(...steps.flatMap(({ deliveries }) => deliveries))
  const sinks = new Set(writes.flatMap(({ sink, time, hasChanged }) => (hasChanged && time >= start ? sink : [])))
  return [...sinks].filter(sink => parseSink(sink).kind !== 'key' && parseSink(sink).name !== '')
}

type Work = Pick<Observed, 'records' | 'written' | 'sideEffects' | 'state' | 'updated'>

export const NO_WORK: Work = { records: [], written: [], sideEffects: [], state: [], updated: new Set() }

/** What the input of a run has led to, in either runtime. */
export function workOf(ended: Pick<FinishedRun, 'history' | 'outside' | 'isDrained'>, draft: Draft): Work {
  const { history, outside, isDrained } = ended
  const [traffic, sideEffects] = [TRAFFIC.in(outside), TRACES.in(outside)]
  if (!isDrained || traffic === undefined || traffic.reads === 0) return { ...NO_WORK, sideEffects }
  const definition = {
    name: draft.name,
    entry: draft.entry,
    feeds: draft.feeds.map(({ topic }) => ({ name: topic })),
    writes: draft.writes.map(name => ({ name })),
  }
  // Records at which the service got stuck count, too: they are what a learner must correct.
  const run = observeRun(definition, { history, outside, isDrained })
  const steps = run.steps.map(step => ({ ...step, isWaiting: false }))
  const located = locateSteps({ ...run, steps, forwarded: [] }, new Sinks(definition))
  const all = withTopicsAsResults(located, () => true).filter(({ isRequired }) => isRequired)
  // Behind a loop the other records never get their turn.
  const done = hasLooped({ outside }) ? all.filter(({ results }) => results.size > 0) : []
  const records = (done.length > 0 ? done : all).map(({ id, source, results }) => ({
    id,
    topic: source,
    sideEffects: [...results.values()].flat(),
  }))
  const updated = new Set(
    ROW_WRITES.in(outside).committed.flatMap(({ table, overwrites }) => (overwrites ? table : [])),
  )
  return { records, written: writtenSinks(run), sideEffects, state: run.state, updated }
}
