/**
 * Adds to the story of a record the changes of state that decide how many copies it has, and who leads: an ISR that
 * shrinks, the replicas that had the record when it was acknowledged, and a leader that is fenced although it runs.
 */
import { listed } from '../../../src/base/text/words.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import { produceRequestsOf } from '../../trace/timeline/produce-requests.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { valueAt } from '../../trace/timeline/track.ts'
import type { StoryRun } from '../build-story.ts'
import { eventAt, eventsAt } from '../events-at.ts'
import { isNotCoveredBy, stepAt, type StoryStep } from '../story.ts'
import { type AppendedRecord, isLost, replicasWith } from './leader-appends.ts'
import { appendsOf } from './sent-record.ts'

export function withReplicaSteps(steps: readonly StoryStep[], run: StoryRun): StoryStep[] {
  const { finding, timeline } = run
  const fences = steps.flatMap(step => fenceStorySteps(step, timeline)).filter(isNotCoveredBy(steps))
  const acknowledgement = steps.find(({ code }) => code === 'acknowledged')
  const time = acknowledgement?.time ?? -1
  const append = appendsOf(finding, timeline).findLast(one => one.offset === finding.offset && one.batch.from <= time)
  if (append === undefined || !isLost(append, timeline)) return [...steps, ...fences]
  const { replicas = [], isr = [] } = valueAt(timeline.partitions[append.partition]!.registration, time) ?? {}
  const holders = replicasWith(append, timeline).flatMap(({ host, cell }) => (cell.from <= time ? host : []))
  const lacking = replicas.filter(host => !holders.includes(host))
  if (lacking.length === 0) return [...steps, ...fences]
  const acks = acksOf(append, run)
  const isOfLeader = acks === 1
  const isWholeIsr = acks === -1 && isr.length > 0 && isr.every(host => holders.includes(host))
  const why = isOfLeader ? ': acks=1 waits for no follower' : isWholeIsr ? ': acks=all waits only for the ISR' : ''
  const { process } = timeline.hosts.find(({ name }) => name === append.host)!
  const sent = valueAt(process, time)?.status === 'down' ? ` The response had left before ${append.host} stopped.` : ''
  const copies = ` Only ${listed([...new Set(holders)])} had stored it${why}.${sent}`
  const shrinks = isOfLeader ? [] : shrinkStorySteps(append.partition, lacking, time, timeline)
  return [
    ...steps.map(step => (step === acknowledgement ? { ...step, text: step.text + copies } : step)),
    ...shrinks.filter(isNotCoveredBy(steps)),
    ...fences,
  ]
}

function acksOf({ id }: AppendedRecord & { readonly id: number }, run: StoryRun): unknown {
  const { finding, timeline, trace, history } = run
  const acknowledged = finding.steps.find(({ fact }) => fact?.code === 'acknowledged')
  const producer = history[acknowledged?.operation ?? -1]?.node ?? String(evidenceOf(finding).producer)
  const [request] = produceRequestsOf(id, producer, timeline, trace)
  const sent = request === undefined ? undefined : trace.at(timeline.messages.row[request]!)
  return sent?.type === 'frame' ? Object(sent.frame.body).acks : undefined
}

/** The changes with which these replicas had last left the ISR by this time. */
function shrinkStorySteps(name: string, hosts: readonly string[], until: number, timeline: Timeline): StoryStep[] {
  const changes = timeline.partitions[name]!.registration.filter(([time]) => time <= until)
  const isIn = (host: string, position: number): boolean => changes[position]?.[1]?.isr.includes(host) === true
  const leftAt = (host: string): number => changes.findLastIndex((_, position) => isIn(host, position)) + 1
  return changes.flatMap(([time, state], position) => {
    const removed = hosts.filter(host => position > 0 && leftAt(host) === position)
    const index = eventAt(timeline, time, { kind: 'isr', partition: name })
    if (state === null || removed.length === 0 || index === null) return []
    const event = timeline.events[index]!
    const { api, apis } = timeline.messages
    const isAsked = timeline.messages.arrivedAt[event.message] === time && apis[api[event.message]! >> 1] === ALTER
    const why = isAsked ? `, because ${listed(removed)} ${removed.length > 1 ? 'have' : 'has'} fallen behind` : ''
    const text = `${event.host} shrinks the ISR of ${name} to ${listed(state.isr) || 'no replica'}${why}.`
    return stepAt({ code: 'isr-shrunk' }, text, index, event)
  })
}

/** With this request, a leader asks for another ISR. */
const ALTER = 'AlterPartition'

/** The fault says why a broker that has crashed no longer leads, but not why one that runs is replaced. */
function fenceStorySteps({ code, time, event }: StoryStep, { events, hosts, partitions }: Timeline): StoryStep[] {
  const name = events[event ?? -1]?.about.find(one => one in partitions)
  if (code !== 'elected' || time === null || name === undefined) return []
  const former = valueAt(partitions[name]!.registration, time - 1)?.leader
  const process = hosts.find(host => host.name === former)?.process ?? []
  if (valueAt(process, time)?.status === 'down') return []
  return eventsAt(events, time).flatMap(index => {
    const fence = events[index]!
    if (fence.code !== 'broker-fenced' || !fence.involved.includes(former ?? '')) return []
    return stepAt({ code: 'event' }, `${fence.host} ${fence.text}.`, index, fence)
  })
}
