/**
 * Late messages of an earlier broker incarnation: a broker stops while a message that it has sent is in flight, and
 * restarts before the message arrives. The receiver must recognise the earlier incarnation (KIP-380, KIP-903).
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, US_PER_MS } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import { type Focus, micros } from '../../../nemesis/draw-action.ts'
import type { Fault, FaultFamily } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { likelyWrites } from '../planned-traffic.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { stranding } from './exposure.ts'
import { drawOne } from '../../seed-random.ts'

export interface LateMessageBounds extends ScenarioSlot {
  readonly families: readonly FaultFamily[]
  readonly partitions: readonly Focus[]
  readonly operations: readonly PlanOperation[]
  /** Length of the phase with faults. */
  readonly chaosUs: Micros
  readonly server: ServerConfig
  /** The base duration of faults, which is twice the broker session timeout. */
  readonly maxOutageUs: number
}

/** How many plans get late messages, in percent of those that allow these kinds of faults and have room for more. */
const SHARE = 30

export function drawLateMessages(bounds: LateMessageBounds, random: Random): ScenarioParts {
  const { firstId } = bounds
  const { share, faults, first } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      first: fc.record({
        on: fc
          .constantFrom(...bounds.partitions)
          .map(focus => ({ kind: 'high-watermark', asLeader: true, ...focus }) as const),
        nth: fc.oneof(fc.integer({ min: 1, max: 8 }), fc.integer({ min: 1, max: 60 })),
        after: fc.integer({ min: 0, max: 600 }),
      }),
      faults: fc.oneof(
        { weight: 1, arbitrary: lateShutdownRequest(bounds) },
        { weight: 2, arbitrary: lateFetch(bounds) },
      ),
    }),
    random,
  )
  if (
    share >= SHARE ||
    bounds.room < faults.length ||
    !(['crash', 'partition', 'network', 'disk'] as const).every(family => bounds.families.includes(family))
  )
    return {}
  return {
    faults: faults.map((step, index): Fault => ({ id: firstId + index, when: first, ...step })),
    wordsOfFaults: ['words of a former incarnation'],
  }
}

const shutdownApiOf = ({ zookeeper }: ServerConfig): ApiKey =>
  zookeeper === undefined ? ApiKey.BrokerHeartbeat : ApiKey.ControlledShutdown

/** A fault without its id. A step without `when` gets the trigger `first` of `drawLateMessages`. */
type Step = Omit<Fault, 'id' | 'when'> & Partial<Pick<Fault, 'when'>>

/**
 * A broker requests its shutdown by a heartbeat. The first heartbeat is delayed; a second one lets the broker shut
 * down. The delayed heartbeat arrives after the restart.
 */
const lateShutdownRequest = ({ firstId, server }: LateMessageBounds): Arbitrary<readonly Step[]> =>
  fc.record({ durationUs: micros(5, 200), lateUs: micros(300, 4_000) }).map(({ durationUs, lateUs }) => [
    { action: { kind: 'restart', target: { role: 'subject', pick: 0 }, durationUs } },
    {
      when: { on: { kind: 'request-sent', apiKey: shutdownApiOf(server) }, nth: 1, after: 0, since: firstId },
      action: { kind: 'break', target: { role: 'subject', pick: 0 }, lateUs },
    },
  ])

/**
 * A fetch shows the leader how far the broker has copied a partition. The fetch is held until the broker has restarted
 * with fewer records. A leader that does not recognise the earlier incarnation then takes the replica for in sync,
 * although it lacks committed records. Two more faults (`stranding`) cut this replica off, so that it gets no more
 * records, and leave no other replica to elect. The fetch is held while no client writes to the partition: if the
 * leader committed new records meanwhile, the offset of the fetch would be below the high watermark, and the leader
 * would not take the replica for in sync.
 */
const lateFetch = ({
  firstId,
  partitions,
  maxOutageUs,
  operations,
  chaosUs,
  server,
}: LateMessageBounds): Arbitrary<readonly Step[]> =>
  fc
    .record({
      pick: fc.nat(20),
      focus: fc.constantFrom(...partitions),
      soon: micros(2, 100),
      stopsAfter: micros(1, 50),
      downUs: micros(5, 60),
      lateUs: micros(1, 20),
      within: micros(5, 60),
      silentUs: fc.integer({ min: Math.floor(maxOutageUs * 0.7), max: Math.floor(maxOutageUs * 1.5) }),
    })
    .map(({ pick, focus, soon, stopsAfter, downUs, lateUs, within, silentUs }) => [
      {
        when: { at: longestPause(operations, focus, chaosUs) + soon },
        action: {
          kind: 'clog',
          from: { role: 'isr-follower', pick, ...focus },
          to: { role: 'leader', pick: 0, ...focus },
          durationUs: 2 * maxOutageUs,
        },
        until: { on: { kind: 'broker-unfenced' }, nth: 1, after: lateUs },
      },
      // Only fetches that are sent after the first fault are held. An earlier one may wait at the leader for up to
      // `replicaFetchWaitMaxMs`, so the broker stops only when it must have sent the next one.
      {
        when: {
          on: { kind: 'fault' },
          nth: 1,
          after: server.replicaFetchWaitMaxMs * US_PER_MS + stopsAfter,
          since: firstId,
        },
        action: { kind: 'replace-disk', target: { role: 'struck', pick: 0 }, durationUs: downUs },
      },
      ...stranding(firstId + 2, { nth: 1, within, durationUs: silentUs }),
    ])

/** Returns when the longest pause after a write to this partition starts, or 0 if no write is known. */
function longestPause(operations: readonly PlanOperation[], focus: Focus, chaosUs: Micros): Micros {
  const times = likelyWrites(operations, [focus])
    .filter(({ topic, partition }) => topic === focus.topic && (partition ?? focus.partition) === focus.partition)
    .map(({ at }) => at)
  let start = 0
  let longest = 0
  times.forEach((at, index) => {
    const length = (times[index + 1] ?? chaosUs) - at
    if (length > longest) [start, longest] = [at, length]
  })
  return start
}
