/** Group coordinators: members, assignments and committed offsets. */
import type { CoordinatorObservation } from '../../../src/simulator/api/observations/coordinator.ts'
import type { Names } from './event-words.ts'
import {
  count,
  type Described,
  label,
  partitionNameOf,
  partitionList,
  shown,
  unlisted,
  type WordsFor,
} from './phrases.ts'

type GroupKind =
  | 'group-state'
  | 'group-deleted'
  | 'member-assigned'
  | 'member-left'
  | 'assignment-computed'
  | 'late-join-taken'
  | 'static-member-joined'
  | 'stranger-fenced'
  | 'static-member-reverted'
  | 'static-member-locked-out'
  | 'instance-id-forgotten'
  | 'offset-committed'
  | 'offsets-removed'
  | 'late-commit-taken'
  | 'former-member-commit-taken'
export type GroupObservation = Extract<CoordinatorObservation, { readonly kind: GroupKind }>
type Of<K extends GroupKind> = Extract<CoordinatorObservation, { readonly kind: K }>

export const GROUP_WORDS: WordsFor<GroupObservation> = {
  'group-state': groupState,
  'group-deleted': ({ groupId, generation }) => ({
    kind: 'group',
    weight: 2,
    text: `deletes group ${shown(groupId)}, last in generation ${generation}, with its committed offsets`,
    label: label(`deletes ${shown(groupId)}`, 'deletes a group'),
  }),
  'member-assigned': assigned,
  // A replaced member has not left the group: it goes on under a new id, so this is not listed.
  'member-left': ({ groupId, memberId, isReplaced }, names) =>
    isReplaced
      ? unlisted(() => `gives ${names.member(memberId)} a new id in group ${shown(groupId)}`)
      : removedMember(groupId, names.member(memberId)),
  'assignment-computed': ({ groupId, assignor }) =>
    unlisted(() => `assigns the partitions of group ${shown(groupId)} with ${shown(assignor)}`),
  'late-join-taken': ({ groupId, instanceId }) => ({
    kind: 'group',
    weight: 2,
    text:
      `takes a delayed JoinGroup of static member ${shown(instanceId)} for a new one, and fences the running member ` +
      `of group ${shown(groupId)}`,
    label: label(`fences ${shown(instanceId)}`, 'fences a static member'),
  }),
  'static-member-joined': ({ groupId, memberId }, names) => ({
    kind: 'group',
    weight: 0,
    text: `gives static member ${names.member(memberId)} of group ${shown(groupId)} a new id, before its log has it`,
    label: label(`${names.member(memberId)} joins`, 'a static member joins'),
  }),
  'stranger-fenced': ({ groupId, memberId }, names) => ({
    kind: 'group',
    weight: 2,
    text:
      `fences static member ${names.member(memberId)} of group ${shown(groupId)}, because it does not know the ` +
      `member's id`,
    label: label(`fences ${names.member(memberId)}`, 'fences a static member'),
  }),
  'static-member-reverted': ({ groupId, instanceId }) => ({
    kind: 'group',
    weight: 2,
    text:
      `restores the old id of static member ${shown(instanceId)} of group ${shown(groupId)}, which has already ` +
      'joined with its new id',
    label: label(`reverts ${shown(instanceId)}`, 'reverts a static member'),
  }),
  'instance-id-forgotten': ({ groupId, instanceId }) => ({
    kind: 'group',
    weight: 2,
    text: `no longer knows the instance id ${instanceId} of group ${groupId}, although a member has it`,
    label: 'forgets an instance id',
  }),
  'static-member-locked-out': ({ groupId, memberId }, names) => ({
    kind: 'group',
    weight: 2,
    text:
      `refuses static member ${names.member(memberId)} of group ${shown(groupId)}, which joins again without ` +
      'having left',
    label: label(`refuses ${names.member(memberId)}`, 'refuses a static member'),
  }),
  'offset-committed': committed,
  'offsets-removed': ({ groupId, reason, partitions }) => ({
    kind: 'committed-offset',
    weight: 2,
    text:
      `removes what group ${shown(groupId)} had committed for ${partitionList(partitions)}, ` +
      `${REMOVED_BECAUSE[reason]}`,
    label: label(`forgets offsets of ${shown(groupId)}`, 'forgets offsets'),
    about: [groupId, ...partitions.map(partitionNameOf)],
  }),
  'late-commit-taken': ({ groupId, committer }, names) => ({
    kind: 'committed-offset',
    weight: 2,
    text:
      `accepts a delayed offset commit of ${committerName(committer, names)} for group ${shown(groupId)}, which ` +
      'overwrites later ones',
    label: 'accepts a late commit',
  }),
  'former-member-commit-taken': ({ groupId, memberId }, names) => ({
    kind: 'committed-offset',
    weight: 2,
    text:
      `accepts an offset commit of ${committerName(memberId, names)}, which is no member of group ` +
      `${shown(groupId)} any more, because the group is empty`,
    label: "takes ex-member's commit",
  }),
}

const REMOVED_BECAUSE: Readonly<Record<Of<'offsets-removed'>['reason'], string>> = {
  expired: 'because offsets.retention.minutes have passed',
  'group-deleted': 'because the group is deleted',
  'topic-deleted': 'because the topic is deleted',
  requested: 'as an administrator asked',
}

function removedMember(groupId: string, member: string): Described {
  const group = shown(groupId)
  return {
    kind: 'group',
    weight: 1,
    text: `removes ${member} from group ${group}`,
    label: label(`${member} leaves ${group}`, 'a member leaves'),
    about: [groupId],
  }
}

/** `committer`: a member id, or `producer ID epoch EPOCH`. */
export function committerName(committer: string, names: Names): string {
  const producerId = /^producer (\d+) epoch/.exec(committer)?.[1]
  return producerId === undefined ? names.member(committer) : names.producer(Number(producerId))
}

/** What the coordinator does when a group reaches a state; the group's name follows the text. */
const STATES: Readonly<Record<string, readonly [text: string, label: string]>> = {
  Empty: ['has no members left in', 'group has no members'],
  Dead: ['removes', 'group is removed'],
  PreparingRebalance: ['begins a rebalance of', 'rebalance begins'],
  CompletingRebalance: ['waits for the assignment of', 'group awaits assignment'],
  Stable: ['ends the rebalance of', 'rebalance ends'],
  Assigning: ['computes a new assignment for', 'new assignment'],
  Reconciling: ['waits for members to take over partitions in', 'members take over'],
}

function groupState({ groupId, from, to, epoch, members }: Of<'group-state'>): Described {
  const group = shown(groupId)
  const [text, short] = STATES[to] ?? [`notes state ${to} of`, to]
  const isRebalance = to === 'PreparingRebalance' || to === 'Stable' || to === 'Empty'
  return {
    kind: 'group',
    weight: isRebalance && from !== to ? 1 : 0,
    text: `${text} group ${group}, generation ${epoch}, ${count(members, 'member')}`,
    label: label(short),
  }
}

function assigned(event: Of<'member-assigned'>, names: Names): Described {
  const { groupId, memberId, epoch, partitions, releasing } = event
  const group = shown(groupId)
  const member = names.member(memberId)
  if (epoch < 0) return removedMember(groupId, member)
  const named = (list: readonly string[]): string => partitionList(list.map(text => partitionOf(text, names)))
  const release = releasing.length === 0 ? '' : `, and asks it to give up ${named(releasing)}`
  return {
    kind: 'group',
    weight: 1,
    text:
      `assigns ${partitions.length === 0 ? 'nothing' : named(partitions)} to ${member} in generation ${epoch} of ` +
      `group ${group}${release}`,
    label: label(`${member}: ${named(partitions) || 'nothing'}`, `assigns ${count(partitions.length, 'partition')}`),
    about: [groupId, ...[...partitions, ...releasing].map(text => partitionNameOf(partitionOf(text, names)))],
  }
}

/** Reads `topic-index` or `topicId-index`. Both a topic and its id may contain `-`. */
export function partitionOf(text: string, names: Names): { readonly topic: string; readonly partition: number } {
  const end = text.lastIndexOf('-')
  return { topic: names.topic(text.slice(0, end)), partition: Number(text.slice(end + 1)) }
}

function committed({ groupId, memberId, producerId, offsets }: Of<'offset-committed'>, names: Names): Described {
  const group = shown(groupId)
  const by = memberId !== '' ? names.member(memberId) : producerId >= 0 ? names.producer(producerId) : ''
  const list = offsets.map(one => `${one.offset} of ${partitionNameOf(one)}`).join(', ')
  const condition = producerId >= 0 ? ', pending until the end of its transaction' : ''
  return {
    kind: 'committed-offset',
    weight: 1,
    text:
      `accepts ${offsets.length === 1 ? 'offset' : 'offsets'} ${list} for group ${group}` +
      `${by === '' ? '' : ` from ${by}`}${condition}`,
    label: commitLabel(offsets),
    about: [groupId, ...offsets.map(partitionNameOf)],
  }
}

export function commitLabel(
  offsets: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[],
): string {
  const [first] = offsets
  if (first === undefined) return 'commits nothing'
  return offsets.length === 1
    ? label(`commits ${partitionNameOf(first)}: ${first.offset}`, `commits offset ${first.offset}`, 'commits an offset')
    : label(`commits ${offsets.length} offsets`)
}
