/**
 * The state of the cluster at a time, in lines of text: all of it so that it fits on a screen, or one host, partition,
 * group or transactional id in detail.
 */
import { formatTime } from '../../../../src/base/time.ts'
import type { HostTimeline, Timeline } from '../timeline.ts'
import { valueAt } from '../track.ts'
import { aligned } from './aligned.ts'
import { describeGroup, describeGroups } from './describe-group.ts'
import { describeHost, hostCondition } from './describe-host.ts'
import { describePartition, describePartitions } from './describe-partition.ts'

/** Returns undefined when the run has no host, partition, group or transactional id with the name `subject`. */
export function describeState(timeline: Timeline, time: number, subject?: string): string[] | undefined {
  if (subject === undefined) return describeAll(timeline, time)
  const host = timeline.hosts.find(({ name }) => name === subject)
  if (host !== undefined) return describeHost(timeline, host, time)
  const { partitions, groups, transactions } = timeline
  if (Object.hasOwn(partitions, subject)) return describePartition(timeline, subject, time)
  if (Object.hasOwn(groups, subject)) return describeGroup(subject, groups[subject]!, time)
  if (Object.hasOwn(transactions, subject)) return [describeTransaction(timeline, subject, time)]
  return undefined
}

/** Every name that `describeState` knows. */
export function subjectsOf({ hosts, partitions, groups, transactions }: Timeline): string[] {
  return [...hosts.map(({ name }) => name), ...[partitions, groups, transactions].flatMap(Object.keys)]
}

function describeAll(timeline: Timeline, time: number): string[] {
  const sections = [
    [...describeFaults(timeline, time), ...describeHosts(timeline, time), ...describeQuorum(timeline, time)],
    describePartitions(timeline, time),
    describeGroups(timeline, time),
    Object.keys(timeline.transactions)
      .filter(id => isOpen(timeline, id, time))
      .map(id => describeTransaction(timeline, id, time)),
  ]
  return sections.filter(lines => lines.length > 0).flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]))
}

function describeFaults({ faults }: Timeline, time: number): string[] {
  return faults
    .filter(({ from, to }) => from <= time && (to === null || to > time))
    .map(({ from, text }) => `fault since ${formatTime(from)}: ${text}`)
}

/** Each server has a line, and so has each client that is not simply up. All other clients share one line. */
function describeHosts(timeline: Timeline, time: number): string[] {
  const rows: string[][] = []
  const clients: string[] = []
  for (const host of timeline.hosts) {
    const condition = hostCondition(host, time)
    if (condition === undefined) continue
    if (host.role === 'client' && condition === 'up') clients.push(host.name)
    else rows.push([host.name, condition])
  }
  return [...aligned(rows), ...(clients.length === 0 ? [] : [`clients that are up: ${clients.join(', ')}`])]
}

function describeQuorum({ hosts, activeController }: Timeline, time: number): string[] {
  const active = valueAt(activeController, time)
  const roleOf = ({ name, quorum, process }: HostTimeline): string[] => {
    const state = valueAt(quorum, time)
    if (state === undefined || !state.isVoter || name === active?.host) return []
    if (valueAt(process, time)?.status === 'down') return [`${name} is down`]
    return [`${name} is ${state.role} in epoch ${state.epoch}`]
  }
  const others = hosts.flatMap(roleOf)
  const leads = active == null ? 'no active controller' : `active controller ${active.host}, epoch ${active.epoch}`
  return [[leads, ...others].join('; ')]
}

const ENDED = /^(?:Empty|Complete)/

function isOpen({ transactions }: Timeline, id: string, time: number): boolean {
  const state = valueAt(transactions[id]!, time)
  return state != null && !ENDED.test(state.name)
}

function describeTransaction({ transactions }: Timeline, id: string, time: number): string {
  const state = valueAt(transactions[id]!, time)
  if (state == null) return `transactional id ${id}: ${state === null ? 'expired' : 'not known yet'}`
  const { name, producerId, producerEpoch, partitions } = state
  const where = partitions.length === 0 ? '' : `: ${partitions.join(', ')}`
  return `transactional id ${id}  ${name}, producer ${producerId}, epoch ${producerEpoch}${where}`
}
