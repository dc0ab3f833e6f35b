/**
 * Starts a service whose source does not tell its topics, and takes them and its groups from its requests to the
 * brokers. It runs with the config that `init` is about to write, so what works here works in a trial.
 */
import { noRequestedTopics, REQUESTED_TOPICS, type RequestedTopics } from '../traffic/requested-topics.ts'
import { msToUs } from '../../base/time.ts'
import { baselinePlan } from '../../trial/users/control-runs.ts'
import { evaluateConfig } from '../../trial/input/load-config.ts'
import { runControl } from '../../trial/run-plan.ts'
import { ServiceLog } from '../../trial/service-log.ts'
import type { FoundTopic, Traffic } from './find-topics.ts'
import { CLIENTS, type FoundService } from './survey.ts'

/** A definition needs a feed, even if nobody reads it. */
const NO_TOPIC = 'trial-init'
/** To learn which topics must exist, then which are read, and then which are written for their records. */
const MAX_RUNS = 3
const RECORDS_PER_TOPIC = 4
/** Nobody may read the feeds, so the run would last until its time is over. */
const SETTLE_US = msToUs(30_000)

export interface Learned {
  readonly traffic: Traffic
  /** What the service printed last. */
  readonly log: readonly string[]
}

/** A topic with the name of a group may be that group, taken for a topic. */
export const mustBeStarted = ({ entry, client, traffic: { reads, groups, unknown } }: FoundService): boolean =>
  entry.file !== '' &&
  CLIENTS[client.name] === 'plain' &&
  (reads.length === 0 || unknown.length > 0 || reads.some(({ text }) => has(groups, text)))

/**
 * @param file where the config will be; nothing is written
 * @param draft the text of the config for a service
 * @throws TrialError when the config cannot run
 */
export async function learnTraffic(
  service: FoundService,
  file: string,
  draft: (service: FoundService) => string,
): Promise<Learned> {
  const requested = noRequestedTopics()
  let { traffic } = service
  let fed = traffic.reads
  for (let runs = 1; ; runs++) {
    const reads = fed.length === 0 ? [seen(NO_TOPIC)] : fed
    const log = await start(draft({ ...service, traffic: { ...traffic, reads } }), file, reads.length, requested)
    traffic = withRequested(service, requested)
    const candidates = [...requested.lookedUp].filter(topic => isOwn(topic, service) && !has(traffic.writes, topic))
    const next = requested.groups.size > 0 ? traffic.reads : joined(traffic.reads, candidates)
    if (runs === MAX_RUNS || next.every(({ text }) => has(fed, text))) return { traffic, log }
    fed = next
  }
}

async function start(text: string, file: string, feeds: number, requested: RequestedTopics) {
  const workload = (await evaluateConfig(text, file)).workloads![0]!
  const plan = baselinePlan(workload, RECORDS_PER_TOPIC * feeds)
  const log = new ServiceLog()
  const short = { ...plan, timing: { ...plan.timing, settleUs: SETTLE_US } }
  await runControl(short, workload, REQUESTED_TOPICS.given(requested), { observers: [log] })
  return log.lastLines
}

function withRequested(service: FoundService, requested: RequestedTopics): Traffic {
  const { traffic } = service
  const own = (topics: ReadonlySet<string>): string[] => [...topics].filter(topic => isOwn(topic, service))
  const groups = joined(traffic.groups, [...requested.groups])
  const isGroup = ({ text }: FoundTopic): boolean =>
    requested.groups.size > 0 && has(groups, text) && !requested.reads.has(text)
  return {
    ...traffic,
    reads: joined(
      traffic.reads.filter(topic => !isGroup(topic)),
      own(requested.reads),
    ),
    writes: joined(traffic.writes, own(requested.writes)),
    groups,
  }
}

/** NestJS reads the responses to its own requests from `.reply` topics: they are no input of the service. */
const isOwn = (topic: string, { client }: FoundService): boolean =>
  topic !== NO_TOPIC &&
  !topic.startsWith('__') &&
  !(client.name === '@nestjs/microservices' && topic.endsWith('.reply'))

const seen = (text: string): FoundTopic => ({ text })
const has = (found: readonly FoundTopic[], name: string): boolean => found.some(({ text }) => text === name)
const joined = (found: readonly FoundTopic[], names: readonly string[]): readonly FoundTopic[] => [
  ...found,
  ...names.filter(name => !has(found, name)).map(seen),
]
