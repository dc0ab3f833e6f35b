/** What the active controller promises about brokers and partitions (KIP-497, KIP-631, KIP-966). */
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { controllerView, type Registered } from './controller-view.ts'
import { quorumView } from './quorum-view.ts'
import type { Rule } from './rule-monitor.ts'

const { NONE } = ErrorCode

export const namesOf = ({ topic, partition }: Registered): { topic: string; partition: number } => ({
  topic,
  partition,
})

export const stateOf = ({ topic, partition, leader, leaderEpoch, isr, elr, replicas }: Registered): string =>
  `${topic}-${partition} with leader ${leader} in epoch ${leaderEpoch}, ISR [${isr.join(' ')}], ` +
  `ELR [${elr.join(' ')}] and replicas [${replicas.join(' ')}]`

const refusesOldBrokers: Rule = {
  id: 'refuses-old-brokers',
  says: 'The controller accepts no request of an earlier registration of a broker',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    for (const api of ['BrokerHeartbeat', 'AlterPartition', 'AllocateProducerIds'] as const)
      watch.responded(api, ({ server, arrivedAt, request, response }) => {
        const { brokerId, brokerEpoch } = request
        const { epoch, registeredAt } = controllers.broker(server, brokerId)
        if (response.errorCode !== NONE || ('topics' in request && request.topics.length === 0)) return
        if (registeredAt < arrivedAt && brokerEpoch < epoch)
          broke(
            server,
            `accepts ${api} of broker ${brokerId} with broker epoch ${brokerEpoch}, although the broker has ` +
              `since registered with epoch ${epoch}`,
            { brokerId },
          )
      })
  },
}

const altersCurrentState: Rule = {
  id: 'alters-current-state',
  says: 'The controller changes an ISR only for the current leader, from the current state of the partition',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    const found = new WeakMap<object, Registered>()
    watch.arrived('AlterPartition', ({ server, request }) => {
      for (const { topicId, partitions } of request.topics)
        for (const asked of partitions) {
          const state = controllers.of(server).partitions.get(`${topicId} ${asked.partitionIndex}`)
          if (state !== undefined) found.set(asked, state.now)
        }
    })
    watch.responded('AlterPartition', ({ server, arrivedAt, request, response }) => {
      if (controllers.of(server).since >= arrivedAt) return
      for (const { topicId, partitions } of response.topics)
        for (const { partitionIndex } of partitions.filter(({ errorCode }) => errorCode === NONE)) {
          const all = request.topics.find(one => one.topicId === topicId)?.partitions
          const asked = all?.find(one => one.partitionIndex === partitionIndex)
          const state = asked && found.get(asked)
          if (asked === undefined || state === undefined) continue
          const { leaderEpoch, partitionEpoch } = asked
          const isOther = leaderEpoch === state.leaderEpoch && request.brokerId !== state.leader
          if (leaderEpoch >= state.leaderEpoch && partitionEpoch >= state.partitionEpoch && !isOther) continue
          const sender = `broker ${request.brokerId} in leader epoch ${leaderEpoch}, partition epoch ${partitionEpoch}`
          broke(
            server,
            `accepts AlterPartition from ${sender}, although it has partition epoch ${state.partitionEpoch} of ` +
              `${stateOf(state)}`,
            namesOf(state),
          )
        }
    })
  },
}

const respondsWhenCommitted: Rule = {
  id: 'responds-when-committed',
  says: 'The controller confirms a registration or a new ISR only when its record is committed',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    const quorum = watch.view(quorumView)
    watch.responded('BrokerRegistration', ({ server, request: { brokerId }, response }) => {
      if (response.errorCode === NONE && response.brokerEpoch >= quorum.of(server).highWatermark)
        broke(
          server,
          `confirms the registration of broker ${brokerId} at metadata offset ${response.brokerEpoch}, ` +
            `although its high watermark is only ${quorum.of(server).highWatermark}`,
          { brokerId },
        )
    })
    watch.responded('AlterPartition', ({ server, response }) => {
      for (const { topicId, partitions } of response.topics)
        for (const { partitionIndex, errorCode, partitionEpoch } of partitions) {
          const state = controllers.of(server).partitions.get(`${topicId} ${partitionIndex}`)
          if (errorCode !== NONE || state?.before === undefined) continue
          const { now } = state
          const isOpen = partitionEpoch === now.partitionEpoch && now.metadataOffset >= quorum.of(server).highWatermark
          if (isOpen || partitionEpoch > now.partitionEpoch)
            broke(
              server,
              `confirms partition epoch ${partitionEpoch} of ${stateOf(now)}, although the quorum has not ` +
                'committed it',
              namesOf(now),
            )
        }
    })
  },
}

/** Undefined if there is none. */
function flawOf(now: Registered, before: Registered | undefined): string | undefined {
  const { leader, isr, elr, replicas, inactive, offline = [] } = now
  if (leader >= 0 && !isr.includes(leader)) return 'the leader is not in the ISR'
  if (isr.some(id => !replicas.includes(id))) return 'a member of the ISR is no replica'
  if (isr.some(id => elr.includes(id))) return 'a replica is in both the ISR and the ELR'
  if (before === undefined) return undefined
  if (leader !== before.leader && now.leaderEpoch <= before.leaderEpoch) return 'the new leader has no new epoch'
  if (leader < 0 && before.leader >= 0 && isr.length > 1 && isr.some(id => ![...inactive, ...offline].includes(id)))
    return 'an active member of the ISR could lead'
  // A reassignment may add a replica to the ISR and elect it in one step.
  if (leader < 0 || leader === before.leader || replicas.length !== before.replicas.length) return undefined
  const isClean = before.isr.includes(leader) || before.elr.includes(leader)
  const isNext = now.partitionEpoch === before.partitionEpoch + 1
  return isNext && !isClean && !now.recovering ? 'the leader of an unclean election does not recover' : undefined
}

const registersSoundStates: Rule = {
  id: 'registers-sound-states',
  says: 'Leader, epoch, ISR, ELR and replicas of a partition fit each other, and a fenced broker leads nothing',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    watch.on('partition-registered', (now, node) => {
      const { before } = controllers.of(node).partitions.get(`${now.topicId} ${now.partition}`)!
      const flaw = flawOf(now, before)
      if (flaw !== undefined) broke(node, `registers ${stateOf(now)}, although ${flaw}`, namesOf(now))
    })
    watch.on('topic-deleted', ({ topicId }, node) => {
      const { partitions } = controllers.of(node)
      for (const [id, { now }] of partitions) if (now.topicId === topicId) partitions.delete(id)
    })
    watch.on('broker-fenced', ({ brokerId }, node) => {
      for (const { now } of controllers.of(node).partitions.values())
        if (now.leader === brokerId || (now.isr.length > 1 && now.isr.includes(brokerId)))
          broke(
            node,
            `fences broker ${brokerId}, but keeps it ${now.leader === brokerId ? 'as leader' : 'in the ISR'} of ` +
              `${stateOf(now)}`,
            { ...namesOf(now), brokerId },
          )
    })
  },
}

const keepsSessions: Rule = {
  id: 'keeps-sessions',
  says:
    'A new process of a broker registers only after the session of the previous one, and stops only at ' +
    'its own wish',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    watch.on('broker-registered', ({ brokerId }, node) => {
      if (controllers.isInGoodStanding(node, brokerId))
        broke(
          node,
          `registers a new process of broker ${brokerId}, although the session of the previous one has not ` +
            'expired',
          { brokerId },
        )
    })
    const leaving = new Set<string>()
    watch.arrived(
      'BrokerHeartbeat',
      ({ request }) => request.wantShutDown && leaving.add(`${request.brokerId} ${request.brokerEpoch}`),
    )
    watch.responded('BrokerHeartbeat', ({ server, request: { brokerId, brokerEpoch }, response }) => {
      if (response.shouldShutDown && !leaving.has(`${brokerId} ${brokerEpoch}`))
        broke(server, `tells broker ${brokerId} to shut down, although the broker has not asked to`, { brokerId })
    })
  },
}

const allocatesOnce: Rule = {
  id: 'allocates-once',
  says: 'A controller hands out each producer id once',
  watch(watch, broke) {
    const blocks = watch.perProcess<{ start: number; end: number; client: string }[]>(() => [])
    watch.responded(
      'AllocateProducerIds',
      ({ server, client, response: { errorCode, producerIdStart: start, producerIdLen } }) => {
        if (errorCode !== NONE) return
        const end = start + producerIdLen
        const earlier = blocks(server).find(block => block.start < end && start < block.end)
        if (earlier !== undefined)
          broke(
            server,
            `allocates the producer ids ${start}-${end - 1} to ${client}, although it has already allocated ` +
              `${earlier.start}-${earlier.end - 1} to ${earlier.client}`,
          )
        blocks(server).push({ start, end, client })
      },
    )
  },
}

export const CONTROLLER_RULES: readonly Rule[] = [
  refusesOldBrokers,
  altersCurrentState,
  respondsWhenCommitted,
  registersSoundStates,
  keepsSessions,
  allocatesOnce,
]
