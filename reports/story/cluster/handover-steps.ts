/**
 * Adds to the story of a pipeline how the partition of an input passed from one instance to the next: the member that
 * was removed, the new owner with the offset that it found, the outputs in their log, and the commits that were accepted.
 */
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Operation } from '../../../src/history/operation.ts'
import { groupLeftIn } from '../../trace/timeline/event-codes.ts'
import { isRecordText } from '../../trace/timeline/produce-requests.ts'
import type { Timeline, TimelineEvent } from '../../trace/timeline/timeline.ts'
import { valueAt } from '../../trace/timeline/track.ts'
import type { StoryRun } from '../build-story.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { stepAt, type StoryStep } from '../story.ts'
import { appendStoryStep, leaderAppends } from './leader-appends.ts'

/** An instance that works on the input, as a member of its group. */
interface Owner {
  readonly host: string
  readonly time: number
  readonly group: string
  readonly memberId: string
}

export function withHandover(steps: readonly StoryStep[], run: StoryRun): StoryStep[] {
  const { finding, timeline, history } = run
  const [partition, offset] = [evidenceOf(finding).input].flat()
  if (typeof partition !== 'string' || typeof offset !== 'number') return [...steps]
  const input = { partition, offset }
  const attempts = steps.flatMap(step => (step.code === 'output-begun' ? history[step.operation!]! : []))
  const workers = steps.flatMap(step => {
    const host = step.code === 'committed' ? step.client : step.code === 'output-begun' ? step.host : undefined
    return host === undefined ? [] : (ownerAt(partition, host, step.time!, timeline) ?? [])
  })
  const [first, ...others] = workers.sort((a, b) => a.time - b.time)
  // Without a second attempt, the next owner is the one that should have made it.
  const next = first && (others.find(one => one.memberId !== first.memberId) ?? nextOwner(partition, first, timeline))
  const removal = first && removalStoryStep(first, next?.time ?? Infinity, timeline)
  const handover = next === undefined ? [] : [removal ?? [], assignmentStoryStep(input, next, timeline) ?? []].flat()
  const ofAttempts = attempts.flatMap(attempt =>
    [...commitStorySteps(input, attempt, removal, run), ...outputStorySteps(attempt, run)].map((step): StoryStep => ({
      ...step,
      operation: attempt.index,
    })),
  )
  const isDecided = ofAttempts.some(({ isDecisive }) => isDecisive)
  const given = isDecided ? steps.map(({ isDecisive: _, ...step }) => step) : steps
  return [...given, ...handover, ...ofAttempts]
}

function ownerAt(partition: string, host: string, time: number, { groups }: Timeline): Owner | undefined {
  const owners = Object.entries(groups).flatMap(([group, { members }]) =>
    Object.entries(members).flatMap(([memberId, member]) => {
      const since = member.assigned.findLast(([at, now]) => at <= time && now?.partitions.includes(partition))?.[0]
      return member.host === host && since !== undefined ? { host, time, group, memberId, since } : []
    }),
  )
  return owners.sort((a, b) => b.since - a.since)[0]
}

function nextOwner(partition: string, { group, memberId: former, time: since }: Owner, { groups }: Timeline) {
  const owners = Object.entries(groups[group]!.members).flatMap(([memberId, { host, assigned }]): Owner[] => {
    const time = assigned.find(([at, now]) => at > since && now?.partitions.includes(partition))?.[0]
    return memberId === former || time === undefined ? [] : [{ host, time, group, memberId }]
  })
  return owners.sort((a, b) => a.time - b.time)[0]
}

const isOfMember = ({ fields }: TimelineEvent, { memberId }: Owner): boolean =>
  fields !== null && 'memberId' in fields && fields.memberId === memberId

function removalStoryStep(owner: Owner, until: number, { events, hosts }: Timeline): StoryStep | undefined {
  const { host, group } = owner
  const index = events.findIndex(event => groupLeftIn(event) === group && isOfMember(event, owner))
  const event = events[index]
  if (event === undefined || event.time > until) return undefined
  const { process } = hosts.find(({ name }) => name === host)!
  const isSilent =
    valueAt(process, event.time)?.status === 'paused' ||
    events.some(
      ({ code, fields, time, host: stopped }) =>
        code === 'process-stopped' &&
        stopped === host &&
        (fields.how === 'crash' || fields.how === 'machine-crash') &&
        owner.time <= time &&
        time < event.time,
    )
  const why = isSilent ? ', because that member no longer sends heartbeats' : ''
  return stepAt({ code: 'event' }, `${event.host} ${event.text}${why}.`, index, event)
}

function assignmentStoryStep(input: PartitionOffset, owner: Owner, timeline: Timeline): StoryStep | undefined {
  const { events, groups } = timeline
  const { partition, offset } = input
  const index = events.findLastIndex(
    event =>
      event.code === 'member-assigned' &&
      event.time <= owner.time &&
      event.about.includes(partition) &&
      isOfMember(event, owner),
  )
  const event = events[index]
  if (event === undefined) return undefined
  const committed = valueAt(groups[owner.group]!.committed[partition] ?? [], event.time)?.offset
  const position =
    committed === undefined
      ? `The group has no committed offset for ${partition}.`
      : `The group's committed offset for ${partition} is ${committed}, ` +
        `which is ${committed > offset ? '' : 'not '}past that input.`
  return stepAt({ code: 'event' }, `${event.host} ${event.text}. ${position}`, index, event)
}

const endOf = ({ index, process }: Operation, history: readonly Operation[]): number =>
  history.find(one => one.index > index && one.process === process)?.time ?? Infinity

/** Tells the commit within the transaction of an attempt. A commit by a removed member is decisive. */
function commitStorySteps(input: PartitionOffset, attempt: Operation, removal: StoryStep | undefined, run: StoryRun) {
  const { events, messages, hosts } = run.timeline
  const client = attempt.node!
  const until = endOf(attempt, run.history)
  const sender = hosts.findIndex(({ name }) => name === client)
  const api = messages.apis.indexOf('TxnOffsetCommit') * 2
  const requests: Record<string, unknown>[] = []
  for (let one = 0; one < messages.length && messages.sentAt[one]! <= until; one++) {
    if (messages.from[one] !== sender || messages.api[one] !== api || messages.sentAt[one]! < attempt.time) continue
    const sent = run.trace.at(messages.row[one]!)
    if (sent.type === 'frame') requests.push(Object(sent.frame.body))
  }
  return events.flatMap((event, index): StoryStep[] => {
    if (event.code !== 'offset-committed' || event.time < attempt.time || event.time > until) return []
    const { producerId, groupId, offsets } = event.fields
    const request = requests.findLast(one => Number(one['producerId']) === producerId)
    const offset = offsets.find(one => partitionName(one.topic, one.partition) === input.partition)?.offset ?? -1
    if (request === undefined || offset <= input.offset) return []
    const isRemoved =
      removal !== undefined && removal.time! < event.time && events[removal.event!]!.involved[0] === client
    const isZombie = isRemoved && attempt.time < removal.time!
    const unchecked = request['memberId'] === '' ? ': its request names no member and no generation' : ''
    const text =
      `${event.host} accepts offset ${offset} of ${input.partition} for group ${groupId} in the transaction of ` +
      `${client}${isZombie ? `, although it has removed ${client} from the group${unchecked}` : ''}.`
    const step = stepAt({ code: 'committed', client, partition: input.partition, offset }, text, index, event)
    return [isZombie ? { ...step, isDecisive: true } : step]
  })
}

/** A pipeline records the outputs of a poll together, and then their sends in the same order. */
function outputStorySteps(attempt: Operation, { history, timeline }: StoryRun): StoryStep[] {
  const own = history.filter(
    ({ node, time, type }) => node === attempt.node && time === attempt.time && type === 'invoke',
  )
  const outputs = own.filter(({ f }) => f === 'output')
  const sends = own.flatMap(({ f, value }) => ((f === 'send' || f === 'txn') && Array.isArray(value) ? value : []))
  const [, partition, id] = sends.length === outputs.length ? [sends[outputs.indexOf(attempt)]].flat() : []
  if (typeof id !== 'number') return []
  const append = leaderAppends(timeline).findLast(one => one.partition === partition && isRecordText(one.text, id))
  return append === undefined ? [] : [appendStoryStep(append, `the output of ${attempt.node}`, timeline)]
}
