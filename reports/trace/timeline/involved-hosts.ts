/** Finds the hosts that the fields of an observation refer to. What is wrong with one of them may explain the event. */
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { committerName } from '../words/groups.ts'
import type { KnownNames } from '../words/known-names.ts'

export function involvedHosts(event: Observation, names: KnownNames): readonly string[] {
  const servers = nodeIdsIn(event).filter(id => id >= 0)
  return [...servers.map(id => names.host(id)), ...clientsIn(event, names), ...hostNamesIn(event)]
}

function nodeIdsIn(event: Observation): readonly number[] {
  switch (event.kind) {
    case 'leader-elected':
    case 'became-follower':
      return [event.leader]
    case 'partition-registered':
      return [event.leader, ...event.isr, ...event.elr]
    case 'became-leader':
    case 'isr-committed':
      return event.isr
    case 'isr-proposed':
      return event.change === 'shrink'
        ? event.committed.filter(id => !event.isr.includes(id))
        : event.isr.filter(id => !event.committed.includes(id))
    case 'isr-proposal-forgotten':
      return event.proposed
    case 'follower-offsets-kept':
      return event.followers
    case 'elr-kept-removed-replica':
      return event.brokers
    case 'unassigned-replica-considered':
      return [event.broker]
    case 'controller-ready':
      return event.liveBrokers
    case 'control-request':
    case 'control-request-refused':
      return [event.controllerId]
    case 'raft-voters':
      return [...event.previous, ...event.voters].map(voter => Number.parseInt(voter, 10))
    case 'raft-role':
      return event.role === 'follower' ? [event.leaderId] : event.role === 'unattached' ? [event.votedFor] : []
    default:
      return 'brokerId' in event && event.brokerId !== undefined ? [event.brokerId] : []
  }
}

function clientsIn(event: Observation, names: KnownNames): readonly string[] {
  if (event.kind === 'log-append') return event.batch.isControl ? [] : names.producerNames(event.batch.producerId)
  if (event.kind === 'late-commit-taken') return [committerName(event.committer, names)]
  if ('memberId' in event && event.memberId !== '') return [names.member(event.memberId)]
  return 'producerId' in event ? names.producerNames(event.producerId) : []
}

function hostNamesIn(event: Observation): readonly string[] {
  switch (event.kind) {
    case 'zk-role':
      return event.role === 'following' ? [`zookeeper-${event.leader}`] : []
    case 'zk-sync':
      return [`zookeeper-${event.follower}`]
    case 'zk-session-state':
      return event.state === 'connected' || event.state === 'disconnected' ? [event.server] : []
    case 'zk-session-expired':
    case 'damaged-beyond-crc':
    case 'zk-damaged-beyond-checksum':
      return [event.host]
    case 'message-held':
    case 'link-cut':
    case 'link-restored':
    case 'link-slowed':
    case 'connections-broken':
      return [event.to]
    case 'held-message-delivered':
      return [event.from]
    case 'bad-request-accepted':
      return [event.by]
    case 'database-statement':
    case 'database-commit':
      return [event.client]
    default:
      return []
  }
}
