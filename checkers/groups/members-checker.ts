/**
 * `members`: checks a consumer group only by what its members report. Two members in good standing never own the same
 * partition, and a member in good standing is not removed. `member-standing.ts` defines good standing. The history:
 *
 *   start-member  {group, member, protocol, sessionTimeoutMs, rebalanceTimeoutMs}   a new instance of the member
 *   join-group, sync-group, heartbeat, leave-group   {group, member, generation}
 *                 invoked when the request is sent. ok: 'rebalancing' if the coordinator waits for the member, else
 *                 null; fail: the coordinator's error; info: no response
 *   assign, revoke   {group, member, partitions}   the member begins or ends to own them
 *   delete-topic  {topic}   partitions of this topic are no longer checked: one name may stand for two partitions
 */
import { duration } from '../../src/base/text/words.ts'
import type { History, Json, Operation, Process } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, ExplanationStep } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import { fieldsOf, numberOf, textOf, wrongShape } from '../collections/fields.ts'
import { MemberStanding, type MemberRequest } from './member-standing.ts'

const REQUESTS: readonly string[] = ['join-group', 'sync-group', 'heartbeat', 'leave-group']
const FUNCTIONS: readonly string[] = ['start-member', 'assign', 'revoke', ...REQUESTS]

const isOfMember = ({ f, value }: Operation): boolean =>
  FUNCTIONS.includes(f) && typeof value === 'object' && value !== null && 'group' in value

export const membersChecker: Checker = {
  name: 'members',
  describes:
    'consumer groups as their members see them: two members in good standing never own one partition, and none is ' +
    'removed without cause',
  concerns: operation => operation.f === 'delete-topic' || isOfMember(operation),
  check(history: History, context: CheckContext): CheckResult {
    const found = new FindingCollector('members', context.guarantees)
    const members = new Members(found)
    for (const operation of history) members.take(operation)
    return found.result()
  },
}

interface Member {
  readonly group: string
  readonly name: string
  readonly standing: MemberStanding
}

const step = ({ index, time }: Operation, text: string): ExplanationStep => ({ text, operation: index, time })

class Members {
  private readonly found: FindingCollector
  /** The newest instance of each member, by group and name. */
  private readonly members = new Map<string, Member>()
  private readonly open = new Map<Process, { readonly member: Member; readonly request: MemberRequest }>()
  private readonly deletedTopics = new Set<string>()

  constructor(found: FindingCollector) {
    this.found = found
  }

  take(operation: Operation): void {
    if (operation.process === 'nemesis') return
    if (operation.type !== 'invoke') this.complete(operation)
    else if (operation.f === 'delete-topic') this.deletedTopics.add(textOf(operation, fieldsOf(operation), 'topic'))
    else if (isOfMember(operation)) this.invoke(operation)
  }

  private invoke(operation: Operation): void {
    const { f, process } = operation
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    const name = textOf(operation, fields, 'member')
    const key = JSON.stringify([group, name])
    const member = this.members.get(key)
    if (f === 'start-member') {
      const settings = {
        isClassic: textOf(operation, fields, 'protocol') === 'classic',
        sessionTimeoutMs: numberOf(operation, fields, 'sessionTimeoutMs'),
        rebalanceTimeoutMs: numberOf(operation, fields, 'rebalanceTimeoutMs'),
      }
      // A stray request of an earlier instance may replace a static member.
      const standing = new MemberStanding(settings, member?.standing.hasStrayRequest ?? false)
      this.members.set(key, { group, name, standing })
    } else if (member === undefined) return
    else if (REQUESTS.includes(f))
      this.open.set(process, {
        member,
        request: member.standing.send(operation, numberOf(operation, fields, 'generation')),
      })
    else
      for (const partition of partitionsOf(operation, fields['partitions'])) {
        if (f === 'assign') this.assign(member, partition, operation)
        else member.standing.owned.delete(partition)
      }
  }

  private complete(operation: Operation): void {
    const open = this.open.get(operation.process)
    if (open === undefined) return
    this.open.delete(operation.process)
    const { group, name, standing } = open.member
    const proof = standing.complete(open.request, operation)
    if (proof === undefined) return
    const since = duration(operation.time - proof.time)
    this.found.add('removed-healthy-member', () => ({
      title: `${name}, a member of group ${group} in good standing, was removed.`,
      evidence: { group, member: name, error: String(operation.error) },
      steps: [
        step(proof, `${name} sends a request that the coordinator accepts.`),
        step(operation, `${since} later, ${name} has the error ${String(operation.error)}.`),
      ],
      contradiction:
        `${name} stays a member until its session or the time for a rebalance has run out; however, neither had, ` +
        'and it had not left.',
    }))
  }

  private assign(member: Member, partition: string, assignment: Operation): void {
    const { group, name, standing } = member
    if (!standing.isUnbrokenAt(assignment.time)) return
    standing.owned.set(partition, assignment)
    if (this.deletedTopics.has(partition.slice(0, partition.lastIndexOf('-')))) return
    for (const other of this.members.values()) {
      const earlier = other.standing.owned.get(partition)
      const proof = other.standing.proofAt(assignment.time)
      if (other === member || other.group !== group || earlier === undefined || proof === undefined) continue
      // A member with an unknown session may have been removed, and its partition given to a later generation.
      if (standing.proofAt(assignment.time) === undefined && !standing.hasReachedGenerationOf(other.standing)) continue
      this.found.add('overlapping-ownership', () => ({
        title: `${other.name} and ${name} of group ${group} own ${partition} at the same time.`,
        evidence: { group, partition, members: [other.name, name] },
        steps: [
          step(earlier, `${other.name} takes over ${partition}.`),
          step(proof, `${other.name} sends a request that the coordinator accepts.`),
          step(assignment, `${name} takes over ${partition}, which ${other.name} has not given up.`),
        ].sort((a, b) => a.operation! - b.operation!),
        contradiction:
          'A partition gets a new owner only after the previous owner has given it up, or can have been removed; ' +
          'however, both members are in good standing.',
      }))
    }
  }
}

function partitionsOf(operation: Operation, value: Json | undefined): string[] {
  if (!Array.isArray(value)) throw wrongShape(operation, 'partitions must be a list of names')
  return (value as readonly Json[]).map(String)
}
