/**
 * Tries a draft config of `trial init` in the simulation: it runs one instance of the service briefly without faults,
 * and returns what the service did.
 */
import type { Workload } from '../../workloads/contract.ts'
import { msToUs } from '../base/time.ts'
import type { TrialError } from '../base/trial-error.ts'
import type { Plan } from '../plan/plan.ts'
import { evaluateConfig } from '../trial/input/load-config.ts'
import { baselinePlan } from '../trial/users/control-runs.ts'
import { AMOUNT_VALUES } from '../service/definition/feeds/samples/sample-fields.ts'
import { CALLER_HOST } from '../service/hosting/requests/sent-requests.ts'
import { configText } from './config-text.ts'
import type { Draft, DraftFeed, Observed, RunOptions } from './draft.ts'
import { observeSimulated, refused } from './observe.ts'
import { withLinesAccepted } from './proposed-lines.ts'
import type { Switches } from '../config/switches.ts'
import { groupBy } from '../base/group-by.ts'
import { inputGroups, isEntityStep, isSingleSend, toFeed } from '../config/input.ts'
import { entitiesOf, firstKinds, hasOnlyLaterSteps } from './records/draft-entities.ts'
import type { MetadataMode } from '../config/cluster.ts'
import type { ServiceWorkload } from '../../workloads/kinds.ts'

/** This dummy topic is fed while no input is known, because a definition needs a feed. */
export const NO_TOPIC = 'trial-init'
/** The feed of a config file that was written before any topic was known. */
export const PLACEHOLDER_TOPIC = 'YOUR_TOPIC'
const RECORDS_PER_TOPIC = 4
export const MAX_ROUTES = 8
/** Limits the wait after the last record, since the service may never read the feeds, or may fail for ever. */
const SETTLE_MS = 30_000
/** The service has joined its group by this time, so it gets the records even if it starts at the latest offset. */
const FIRST_SEND_US = msToUs(12_000)
const BETWEEN_SENDS_US = msToUs(50)
/** A step must not overtake the one before it, and the time of a write must show which sample has caused it. */
const BETWEEN_SAMPLES_US = msToUs(1_000)
/** The later records of a topic are enough to reach each partition, and come after the usual flush intervals. */
const LATER_RECORDS = 24
const PAUSE_US = msToUs(65_000)

export interface ConfigPlace {
  /** The future path of the config file. A try does not write the file. */
  readonly file: string
  /** The path from the config file to the project, such as `./`. */
  readonly root: string
  /** The folder of the config, if it is below the project. */
  readonly here?: string
  readonly switches?: Switches
  readonly metadata?: MetadataMode | undefined
}

/** Accepts all proposed lines. @throws TrialError if the draft is refused */
export async function workloadOf(draft: Draft, { file, root, here, switches }: ConfigPlace): Promise<ServiceWorkload> {
  const workload = (await evaluateConfig(withLinesAccepted(configText(draft, root, here)), file))
    .workloads![0] as ServiceWorkload
  workload.setup?.allow(switches ?? {})
  return workload
}

export async function tryDraft(
  draft: Draft,
  place: ConfigPlace,
  { given, settleMs = SETTLE_MS, restarts = false, laterTopics = [] }: RunOptions = {},
): Promise<Observed> {
  const hasInput = draft.feeds.length > 0 || ('requests' in draft.fields && draft.writes.length > 0)
  const feeds: readonly DraftFeed[] = hasInput ? draft.feeds.map(asTried) : [{ topic: NO_TOPIC, fields: {} }]
  const fields = { ...draft.fields, instances: '1', restart: restarts ? "'always'" : "'never'" }
  try {
    const workload = await workloadOf({ ...draft, feeds, fields }, place)
    const names = feeds.flatMap(feed => (hasOnlyLaterSteps(draft, feed) ? [] : feed.topic))
    const later = laterTopics.filter(topic => names.includes(topic))
    const hasSamples =
      entitiesOf(draft).length > 0 || feeds.some(({ records }) => records?.samples && records.kinds.length > 1)
    const gapUs = hasSamples ? BETWEEN_SAMPLES_US : BETWEEN_SENDS_US
    const each = Math.max(...feeds.map(feed => recordsNeeded(draft, feed)), RECORDS_PER_TOPIC)
    return await observeSimulated(
      workload,
      planOf(workload, names, { each, gapUs, metadata: place.metadata }, settleMs, later),
      given,
    )
  } catch (error) {
    return refused(error as TrialError)
  }
}

/** Each kind of record is sent twice, or more often if records vary their amounts. */
const recordsNeeded = (draft: Draft, feed: DraftFeed): number =>
  firstKinds(draft, feed).length * 2 + (feed.records?.amounts?.length ? AMOUNT_VALUES : 0)

/** Removes `checked: false` from a feed, so that the try shows what its records do. */
export const checked = ({ fields: { checked: _, ...fields }, ...feed }: DraftFeed): DraftFeed => ({ ...feed, fields })

/** Returns the feed of a try, which must show which samples the service ignores. */
export const asTried = (feed: DraftFeed): DraftFeed =>
  checked(feed.records?.isFiltered ? { ...feed, fields: { ...feed.fields, filtered: '() => true' } } : feed)

/** Each topic gets the same number of records, one topic after the other. One entity of each kind follows. */
function planOf(
  workload: Workload,
  topics: readonly string[],
  { each, gapUs, metadata }: { readonly each: number; readonly gapUs: number } & Pick<ConfigPlace, 'metadata'>,
  settleMs: number,
  laterTopics: readonly string[],
): Plan {
  const first = each * Math.max(topics.length, 1)
  const plan = baselinePlan(workload, first + LATER_RECORDS * laterTopics.length, metadata)
  const timeOf = (index: number): number =>
    FIRST_SEND_US + index * gapUs + (index >= first && laterTopics.length > 0 ? PAUSE_US : 0)
  const sends = plan.operations.filter(isSingleSend).map((send, index) => {
    const later = laterTopics[Math.floor((index - first) / LATER_RECORDS)]
    const feedIndex = later === undefined ? Math.floor(index / each) % topics.length : topics.indexOf(later)
    return { ...send, topic: topics[feedIndex]!, ...toFeed(feedIndex), at: timeOf(index) }
  })
  const others = [...wholeEntities(plan), ...requestsOf(workload, plan)].map((operation, index) => ({
    ...operation,
    at: timeOf(sends.length + index),
  }))
  const chaosUs = timeOf(sends.length + others.length + 1)
  return {
    ...plan,
    operations: [...plan.operations.filter(({ f }) => f !== 'send' && f !== 'request'), ...sends, ...others],
    timing: { ...plan.timing, chaosUs, settleUs: msToUs(settleMs) },
  }
}

/** Returns the steps of the first entity of each kind, because later entities may end early. */
function wholeEntities({ operations }: Plan): Plan['operations'] {
  const entities = inputGroups(operations.filter(isEntityStep).sort((a, b) => a.id - b.id))
  return [...groupBy(entities, ([step]) => step!.input!.entity!.name).values()].flatMap(([first]) => first!)
}

/** Plans `RECORDS_PER_TOPIC` requests for each route, with ids above those that the plan already uses. */
function requestsOf(workload: Workload, { operations, clients }: Plan): Plan['operations'] {
  if (!clients.some(({ host }) => host === CALLER_HOST)) return []
  const all = baselinePlan(workload, MAX_ROUTES).operations.filter(operation => operation.f === 'request')
  const routes = [...new Map(all.map(request => [request.route, request])).values()]
  const first = Math.max(...operations.map(({ id }) => id)) + 1
  return routes
    .flatMap(request => Array.from({ length: RECORDS_PER_TOPIC }, () => request))
    .map((request, index) => ({ ...request, id: first + index }))
}
