/**
 * A committed offset stays for offsets.retention.minutes after its commit, and as long as its group has members. In a
 * classic group the time counts from when the last member has left (KIP-211).
 *
 *   list-group-offsets  {group, protocol}   ok: {group, protocol, offsets: {partition: offset}}
 *
 * `assign`, `revoke` and `commit` are those of the checker `groups`. If a commit succeeds, the member has been in the
 * group ever since it got this generation. All members must stay subscribed to the topics of their commits.
 */
import type { Micros } from '../../src/base/time.ts'
import type { History, Operation, Process } from '../../src/history/operation.ts'
import { type JsonFields, fieldsOf, numberOf, textOf } from '../collections/fields.ts'
import type { CheckContext } from '../contract.ts'
import type { FindingCollector } from '../finding-collector.ts'
import { lifetimeUs } from './may-expire.ts'

export const LIST_GROUP_OFFSETS = 'list-group-offsets'
const FUNCTIONS: readonly string[] = [LIST_GROUP_OFFSETS, 'assign', 'revoke', 'commit']

export const isAboutGroup = ({ f, value }: Operation): boolean =>
  FUNCTIONS.includes(f) && typeof value === 'object' && value !== null && 'group' in value

interface Call {
  readonly invoked: Operation
  readonly completed: Operation
}

/** A time in which a group certainly had a member. */
interface Membership {
  readonly from: Micros
  readonly to: Micros
  /** The end of the commit that proves it. */
  readonly proof: Operation
}

interface Group {
  /** By partition: its acknowledged commits. */
  readonly commits: Map<string, Call[]>
  readonly memberships: Membership[]
  readonly listings: Call[]
  /** By member: since when it is known to have its generation. */
  readonly generations: Map<string, { readonly generation: number; readonly from: Micros }>
}

export function findVanishedOffsets(history: History, context: CheckContext, found: FindingCollector): void {
  const lifetime = lifetimeUs(context, 'offsetsMs')
  for (const [name, { commits, memberships, listings }] of groupsOf(history)) {
    memberships.sort((a, b) => a.from - b.from)
    for (const [partition, ofPartition] of commits) {
      for (const listing of listings) {
        const { offsets, protocol } = fieldsOf(listing.completed)
        const commit = ofPartition.findLast(({ completed }) => completed.index < listing.invoked.index)
        if (commit === undefined || Object.hasOwn(mapOf(offsets), partition)) continue
        const due = commit.invoked.time + lifetime
        const kept = keptPast(listing.completed.time, due, memberships, protocol === 'classic' ? lifetime : 0)
        if (kept === undefined) continue
        report(found, { group: name, partition, ...kept }, commit, listing)
        break
      }
    }
  }
}

/**
 * Defined if an offset that is due at `due` must still exist at `time`, because the group cannot have been empty for
 * `emptyUs` since. `proof`: the commit that shows a member for that long; absent: the offset is not due yet.
 */
function keptPast(
  time: Micros,
  due: Micros,
  memberships: readonly Membership[],
  emptyUs: Micros,
): { readonly proof?: Operation } | undefined {
  if (due > time) return {}
  let unused = due
  for (const { from, to, proof } of memberships) {
    if (from <= unused) unused = Math.max(unused, to + emptyUs)
    if (unused > time) return { proof }
  }
  return undefined
}

function groupsOf(history: History): ReadonlyMap<string, Group> {
  const groups = new Map<string, Group>()
  const open = new Map<Process, Operation>()
  for (const operation of history) {
    if (operation.type === 'invoke') {
      open.set(operation.process, operation)
      continue
    }
    const invoked = open.get(operation.process)
    if (operation.type !== 'ok' || invoked === undefined || !isAboutGroup(invoked)) continue
    const name = textOf(invoked, fieldsOf(invoked), 'group')
    let group = groups.get(name)
    if (group === undefined)
      groups.set(name, (group = { commits: new Map(), memberships: [], listings: [], generations: new Map() }))
    const call = { invoked, completed: operation }
    if (invoked.f === LIST_GROUP_OFFSETS) group.listings.push(call)
    else takeCallOfMember(group, call)
  }
  return groups
}

function takeCallOfMember({ commits, memberships, generations }: Group, call: Call): void {
  const { invoked, completed } = call
  const fields = fieldsOf(invoked)
  const member = textOf(invoked, fields, 'member')
  const generation = numberOf(invoked, fields, 'generation')
  const known = generations.get(member)
  // A group that was deleted begins its generations anew, so each change of the assignment begins a new membership.
  if (invoked.f !== 'commit' || known?.generation !== generation)
    generations.set(member, { generation, from: completed.time })
  if (invoked.f === 'revoke') generations.delete(member)
  if (invoked.f !== 'commit') return
  if (generation >= 0 && known?.generation === generation && known.from <= invoked.time)
    memberships.push({ from: known.from, to: invoked.time, proof: completed })
  for (const [partition, offset] of Object.entries(mapOf(fields['offsets']))) {
    // A commit of null deletes the offset, at a time that may lie before a listing that has begun earlier.
    if (offset === null) commits.delete(partition)
    else if (commits.has(partition)) commits.get(partition)!.push(call)
    else commits.set(partition, [call])
  }
}

const mapOf = (value: unknown): JsonFields => (typeof value === 'object' && value !== null ? (value as JsonFields) : {})

function report(
  found: FindingCollector,
  { group, partition, proof }: { readonly group: string; readonly partition: string; readonly proof?: Operation },
  commit: Call,
  listing: Call,
): void {
  const step = ({ index, time }: Operation, text: string) => ({ text, operation: index, time })
  const isDue = proof !== undefined
  const reason = isDue ? 'the group had members' : 'offsets.retention.minutes had not passed'
  found.add('vanished-offset', () => ({
    title: `The committed offset of ${partition} in group ${group} is gone, although ${reason}.`,
    evidence: { group, partition, isDue },
    steps: [
      step(commit.completed, `An offset of ${partition} is committed.`),
      step(listing.completed, `The group has no committed offset of ${partition}.`),
      ...(isDue ? [step(proof, 'A commit is accepted from a member that has been in the group since before.')] : []),
    ].sort((a, b) => a.operation - b.operation),
    contradiction:
      'A committed offset expires only in a group without members, and only after offsets.retention.minutes; ' +
      `however, ${reason}.`,
  }))
}
