/** What the active controller decides about brokers, topics and the leaders of partitions. */
import type { ControllerObservation } from '../../../src/simulator/api/observations/controller.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import type { Names } from './event-words.ts'
import { count, type Described, hosts, isInternal, label, partitionNameOf, unlisted, type WordsFor } from './phrases.ts'

type Of<K extends ControllerObservation['kind']> = Extract<ControllerObservation, { readonly kind: K }>

export const CONTROLLER_WORDS: WordsFor<ControllerObservation> = {
  'controller-active': ({ epoch }, { hasZooKeeper }) => ({
    kind: 'quorum',
    weight: epoch === 1 ? 1 : 2,
    text:
      hasZooKeeper === true
        ? `creates /controller, and is the controller from now on, in controller epoch ${epoch}`
        : `is the active controller from now on, in epoch ${epoch}`,
    label: label(`is controller, epoch ${epoch}`, 'is active controller'),
  }),
  'controller-inactive': ({ epoch }, { hasZooKeeper }) => ({
    kind: 'quorum',
    weight: 1,
    text:
      hasZooKeeper === true
        ? `resigns as the controller of controller epoch ${epoch}`
        : `is no longer the active controller of epoch ${epoch}`,
    label: 'no longer controller',
  }),
  'broker-registered': ({ brokerId, brokerEpoch, unclean }, names) => ({
    kind: 'started',
    weight: 1,
    text:
      names.hasZooKeeper === true
        ? `finds ${names.host(brokerId)} registered in ZooKeeper, with broker epoch ${brokerEpoch}`
        : `registers ${names.host(brokerId)}, ` +
          (unclean
            ? 'whose logs may have lost records, because no clean shutdown is known'
            : 'and takes its last shutdown to be clean'),
    label:
      names.hasZooKeeper === true
        ? label(`finds ${names.host(brokerId)}`, 'finds a broker')
        : label(`registers ${names.host(brokerId)}`, 'registers a broker'),
  }),
  'broker-fenced': ({ brokerId }, names) => ({
    kind: 'fenced',
    weight: 2,
    text:
      names.hasZooKeeper === true
        ? `treats ${names.host(brokerId)} as dead: its registration in ZooKeeper has ended with its session`
        : `fences ${names.host(brokerId)}: it leads no partition until it sends heartbeats again`,
    label:
      names.hasZooKeeper === true
        ? label(`${names.host(brokerId)} is gone`, 'a broker is gone')
        : label(`fences ${names.host(brokerId)}`, 'fences a broker'),
  }),
  'broker-unfenced': ({ brokerId }, names) =>
    names.hasZooKeeper === true
      ? unlisted(() => `treats ${names.host(brokerId)} as alive`)
      : {
          kind: 'started',
          weight: 1,
          text: `unfences ${names.host(brokerId)}, which may lead partitions again`,
          label: label(`unfences ${names.host(brokerId)}`, 'unfences a broker'),
        },
  'log-dirs-offline': ({ brokerId, directories }, names) => ({
    kind: 'stopped',
    weight: 2,
    text: `learns of failed log directories on ${names.host(brokerId)}: ${directories.length}`,
    label: label(`${names.host(brokerId)}: disk failed`, 'a log directory failed'),
  }),
  'topic-created': ({ topic, partitions }) => ({
    kind: 'note',
    weight: 0,
    text: `creates topic ${topic} with ${count(partitions, 'partition')}`,
    label: label(`creates ${topic}`, 'creates a topic'),
    about: [topic],
  }),
  'topic-deleted': ({ topic }) => ({
    kind: 'retention',
    weight: 2,
    text: `deletes topic ${topic}`,
    label: label(`deletes ${topic}`, 'deletes a topic'),
    about: [topic],
  }),
  'configs-changed': ({ topic, brokerId, configs }, names) => {
    const settings = Object.entries(configs).map(([name, value]) => `${name}=${value}`)
    const broker = brokerId === undefined ? undefined : names.host(brokerId)
    const what = topic === null ? (broker ?? 'the defaults of all brokers') : `topic ${topic}`
    return {
      kind: 'note',
      weight: 0,
      text: `changes the settings of ${what}: ${settings.join(', ') || 'none of its own'}`,
      label: label(`settings of ${topic ?? broker ?? 'all brokers'}`, 'changes settings'),
      about: topic === null ? [] : [topic],
    }
  },
  'partition-registered': registered,
  'leader-elected': elected,
  'alter-partition-rejected': (event, names) => ({
    kind: 'isr',
    weight: 1,
    text:
      `rejects the ISR that ${names.host(event.brokerId)} proposed for ${partitionNameOf(event)}: ` +
      `${errorName(event.errorCode)}`,
    label: 'rejects an ISR change',
  }),
  'unfenced-after-shutdown': ({ brokerId }, names) => ({
    kind: 'started',
    weight: 2,
    text: `unfences ${names.host(brokerId)} because of a delayed heartbeat, although it has shut down`,
    label: label(`unfences dead ${names.host(brokerId)}`, 'unfences a dead broker'),
  }),
  'elr-cleared-without-leader': event => ({
    kind: 'isr',
    weight: 2,
    text:
      `clears the ELR of ${partitionNameOf(event)} although its ISR is too small to commit records: ` +
      `no replica outside the ` +
      'ISR may be elected any more',
    label: label(`clears ELR ${partitionNameOf(event)}`, 'clears the ELR'),
  }),
  'elr-kept-removed-replica': (event, names) => ({
    kind: 'isr',
    weight: 2,
    text: `keeps ${hosts(event.brokers, names)} in the ELR of ${partitionNameOf(event)}, no longer a replica of it`,
    label: 'ELR keeps removed broker',
  }),
  'unassigned-replica-considered': (event, names) => ({
    kind: 'quorum',
    weight: 2,
    text:
      `considers ${names.host(event.broker)} as leader of ${partitionNameOf(event)}, fails because it is no longer a ` +
      'replica, and gives up being the active controller',
    label: 'fails at an election',
  }),
}

export const ELECTED_BY: Readonly<Record<Of<'leader-elected'>['reason'], string>> = {
  isr: 'from the ISR',
  elr: 'from the ELR: it left the ISR with all committed records',
  'last-known-leader': 'the last known leader, because ISR and ELR are empty: records may be lost',
  unclean: 'unclean: outside the ISR, so committed records may be lost',
  preferred: 'the preferred leader',
  none: 'no replica with all committed records is available',
  kept: 'the same leader as before',
}

function elected(event: Of<'leader-elected'>, names: Names): Described {
  const { leader, leaderEpoch, reason } = event
  const place = partitionNameOf(event)
  const host = leader < 0 ? '' : names.host(leader)
  const whyNone = names.hasZooKeeper === true ? 'no member of its ISR is available' : ELECTED_BY[reason]
  const isRisky = reason === 'unclean' || reason === 'last-known-leader'
  return {
    kind: 'elected',
    weight: isRisky || !isInternal(event.topic) ? 2 : 1,
    text:
      leader < 0
        ? `leaves ${place} without a leader in epoch ${leaderEpoch}: ${whyNone}`
        : `makes ${host} leader of ${place} in epoch ${leaderEpoch} (${ELECTED_BY[reason]})`,
    label:
      leader < 0
        ? label(`${place}: no leader`, 'no leader')
        : label(`${host} leads ${place}`, `${host} is leader`, 'new leader'),
  }
}

function registered(event: Of<'partition-registered'>, names: Names): Described {
  const { leader, leaderEpoch, isr, elr } = event
  const place = partitionNameOf(event)
  const leading = leader < 0 ? 'no leader' : `leader ${names.host(leader)}`
  const eligible = elr.length === 0 ? '' : `, ELR ${hosts(elr, names)}`
  return {
    kind: 'isr',
    weight: event.partitionEpoch === 0 || isInternal(event.topic) ? 0 : 1,
    text:
      `registers ${place}: ${leading} in epoch ${leaderEpoch}, ISR ` +
      `${isr.length === 0 ? 'empty' : hosts(isr, names)}${eligible}`,
    label: label(`ISR ${hosts(isr, names)}`, `ISR of ${count(isr.length, 'broker')}`),
  }
}
