/** Generates a service's part of a plan: its topics, its machines, and its input of records, requests and API calls. */
import fc, { type Arbitrary } from 'fast-check'
import { consumerSpec, inTimeOrder } from '../../../../workloads/draft-parts.ts'
import {
  drawSends,
  feederHosts,
  feederSpec,
  type UserTopic,
  userTopicSpec,
} from '../../../../workloads/user/fed-topics.ts'
import { OUTSIDE_CLIENT_SETTINGS } from '../../../config/cluster.ts'
import type { OperationDraft, WorkloadDraft, WorkloadShape } from '../../../config/workload.ts'
import { withCalls } from '../api/draw-calls.ts'
import type { PostgresHost } from '../../databases/postgres-host.ts'
import type { StoreHost } from '../../databases/store-host.ts'
import type { FedTopicDefinition } from '../../definition/definition.ts'
import type { Program } from '../../definition/programs.ts'
import { feedingOf } from '../../definition/feeds/options.ts'
import { withEntities } from '../../definition/input/draw-entities.ts'
import { hasSingleRecords, type InputDefinition } from '../../definition/input/generate-entity.ts'
import { withRequests } from '../requests/draw-requests.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { toFeed } from '../../../config/input.ts'
import { LATE_WORK_MS } from '../traffic/late-work.ts'

export const FEEDERS = 2
/** The faults of a plan aim at a partition, so a simulated service without topics gets an unused one. */
const UNUSED_TOPIC: UserTopic = { name: 'trial-unused', partitions: 1 }

export function drawService(
  service: InputDefinition,
  programs: readonly Program[],
  databases: readonly (PostgresHost | StoreHost)[],
  shape: WorkloadShape,
): Arbitrary<WorkloadDraft> {
  const { definition } = service
  const drafts = withRequests(draw(definition, programs, databases, shape), definition, shape)
  return withCalls(withEntities(drafts, service, shape), service, shape)
}

/** Topics that only the services write. */
export function writtenTopics({ feeds, writes }: ResolvedService): readonly UserTopic[] {
  return writes.filter(({ name }) => !feeds.some(fed => fed.name === name))
}

/** Sets a normal segment size. With the tiny segments of some plans, a broker would always refuse a large batch. */
function withUsualSegments(topic: UserTopic): UserTopic {
  return { ...topic, configs: { 'segment.bytes': '1048576', ...topic.configs } }
}

/** A trial in which only unchecked feeds get records would prove nothing, so every third send goes to a checked one. */
function withCheckedFeed(
  sends: readonly OperationDraft[],
  feeds: readonly (FedTopicDefinition & { readonly feedIndex: number })[],
): readonly OperationDraft[] {
  const checked = feeds.flatMap(({ name, checked: isChecked, feedIndex }) =>
    isChecked === false ? [] : [{ topic: name, ...toFeed(feedIndex) }],
  )
  if (checked.length === 0 || checked.length === feeds.length) return sends
  return sends.map((send, index) => (index % 3 === 0 ? { ...send, ...checked[(index / 3) % checked.length] } : send))
}

function draw(
  definition: ResolvedService,
  programs: readonly Program[],
  databases: readonly (PostgresHost | StoreHost)[],
  shape: WorkloadShape,
): Arbitrary<WorkloadDraft> {
  const { feeds, redis } = definition
  const { records } = definition.inputCounts
  const fed = feeds
    .filter(feed => hasSingleRecords(definition, feed))
    .map(feed => ({ ...feed, feedIndex: feeds.indexOf(feed) }))
  const feeders = fed.length === 0 ? [] : feederHosts(FEEDERS)
  const starts = programs.flatMap(({ name, hosts }) =>
    hosts.map((client): OperationDraft => ({ at: 0, client, f: 'run', script: name })),
  )
  const database = databases.map(one => one.draft(shape))
  const topics = [...feeds, ...writtenTopics(definition)]
  if (topics.length === 0 && definition.command === undefined) topics.push(UNUSED_TOPIC)
  const drafts = drawSends(shape, feeders, fed, records).map(sends => ({
    topics: topics.map(topic => userTopicSpec(shape, withUsualSegments(topic))),
    clients: [
      ...feeders.map(host => feederSpec(shape, host)),
      ...starts.map(({ client }) => consumerSpec(shape, client)),
      ...database.map(({ client }) => client),
    ],
    operations: inTimeOrder([...database.map(({ start }) => start), ...starts, ...withCheckedFeed(sends, fed)]),
    server: OUTSIDE_CLIENT_SETTINGS,
    services: starts.map(({ client }) => client),
    programs: programs.map(({ hosts, spares }) => ({ hosts, spares })),
    feeding: feedingOf(definition, records[1]),
    written: definition.writes.map(({ name }) => name),
    ...(databases.length === 0 ? {} : { database: databases[0]!.name }),
    ...(redis !== true && redis?.appendfsync === 'everysec' && { unsyncedStore: 'redis' }),
    ...(definition.sqlite === undefined ? {} : { hasSqlite: true }),
    // A rebalance may wait for one dead member to join, and then for another to assign the partitions.
    settleMs: 200_000 + LATE_WORK_MS,
  }))
  if (databases.length < 2) return drafts
  // The faults of one plan aim at one of the databases.
  return fc.tuple(drafts, fc.constantFrom(...databases)).map(([draft, { name }]) => ({ ...draft, database: name }))
}
