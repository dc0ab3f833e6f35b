/**
 * `groups`: the owner of each partition of a consumer group, and the committed offsets. The history of the members:
 *
 *   assign        {group, generation, member, partitions}   ok: the member owns them from now on, in this generation
 *   revoke        the same                                  invoked when the member gives them up, before it joins
 *                                                           again
 *   commit        {group, generation, member, offsets: {partition: offset}}; offset null: deletes what is committed;
 *                 generation -1: by a client that is no member, which an empty group accepts
 *   join          {group, member}                           a static member starts; the field `consumer`, or else the
 *                                                           process, distinguishes its instances
 *   fenced        {group, member}                           the member got the error that a newer instance has taken
 *                                                           its group.instance.id
 *   fetch         {group, partition}                        ok: {group, partition, offset}; offset null: none is
 *                                                           committed
 *   delete-group  {group, generation}                       by the nemesis: the group is deleted; its last generation
 *   stable        -                                         ok: {group, generation, members: {member: [partitions]},
 *                                                           partitions: [all]}: the group when everything has settled
 *
 * The coordinator numbers the generations: the generation of the classic protocol, or the group epoch of KIP-848.
 *
 * Members cannot distinguish a deleted group from a later group of the same name. The later group starts at generation
 * 1 again, and completions of the old group may be recorded late. In a generation that both groups had, two owners may
 * belong to different groups, so the checker ignores assignments up to the last generation of the deleted group.
 * Committed offsets are deleted with their group.
 *
 * A history does not show when a member learned that it was fenced, so owners in different generations may overlap, and
 * the checker ignores `revoke`. But a commit of an old generation must not succeed once a later owner had the
 * partition.
 */
import type { History, Json, Operation, Process } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, ExplanationStep } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import { type JsonFields, fieldsOf, numberOf, textOf, wrongShape } from '../collections/fields.ts'
import { unknownFunction } from '../collections/recorded-values.ts'

interface Ownership {
  readonly group: string
  readonly member: string
  readonly generation: number
  /** Place of the assignment in the history. */
  readonly at: number
}

interface DoubleOwnership {
  readonly group: string
  readonly generation: number
  readonly partition: string
  readonly members: readonly [string, string]
}

interface Commit {
  /** Null: the committed offset was deleted. */
  readonly offset: number | null
  /** Places of its invocation and of its success in the history; Infinity: it may still take effect at any time. */
  readonly invoked: number
  completed: number
}

interface Instance {
  readonly name: string | number
  readonly began: number
}

const FUNCTIONS: readonly string[] = ['join', 'assign', 'revoke', 'commit', 'fenced', 'fetch', 'stable']
const DELETION = 'delete-group'

export const groupsChecker: Checker = {
  name: 'groups',
  describes:
    'consumer groups: each partition has one owner in a generation, commits of fenced members are rejected, and ' +
    'committed offsets do not go back',
  concerns: ({ f, value }) =>
    (f === DELETION || FUNCTIONS.includes(f)) && typeof value === 'object' && value !== null && 'group' in value,
  check(history: History, context: CheckContext): CheckResult {
    const found = new FindingCollector('groups', context.guarantees)
    new GroupHistory(history, found).check()
    return found.result()
  },
}

class GroupHistory {
  private readonly history: History
  private readonly found: FindingCollector
  /** By group and partition, then by generation. */
  private readonly owners = new Map<string, Map<number, Ownership>>()
  /** By group and partition: the owner in the highest generation. */
  private readonly latest = new Map<string, Ownership>()
  /** By group that was deleted: its last generation. */
  private readonly ended = new Map<string, number>()
  /** Places of the deletions in the history. */
  private readonly deletions: { readonly group: string; readonly at: number }[] = []
  /** By group and partition: in the order in which they began, without those that certainly failed. */
  private readonly commits = new Map<string, Commit[]>()
  /** By process: the place of its last invocation, until that completes. */
  private readonly open = new Map<Process, number>()
  /** By group and member: its instances, in the order in which they started. */
  private readonly instances = new Map<string, Instance[]>()

  constructor(history: History, found: FindingCollector) {
    this.history = history
    this.found = found
  }

  check(): void {
    const fetches: (readonly [invoked: number, at: number])[] = []
    const fencings: number[] = []
    for (let at = 0; at < this.history.length; at++) {
      const operation = this.history[at]!
      const { process, type, f } = operation
      if (f === DELETION) this.takeDeletion(at)
      if (process === 'nemesis') continue
      if (!FUNCTIONS.includes(f)) throw unknownFunction(operation, 'groups', FUNCTIONS)
      if (type === 'invoke') {
        this.open.set(process, at)
        if (f === 'commit') this.beginCommit(at)
        continue
      }
      const invoked = this.open.get(process)!
      this.open.delete(process)
      if (f === 'commit') this.endCommit(invoked, at)
      else if (type === 'ok' && f === 'assign') this.takeAssignment(at)
      else if (type === 'ok' && f === 'fetch') fetches.push([invoked, at])
      else if (type === 'ok' && f === 'stable') this.checkStableGroup(at)
      else if (type === 'ok' && f === 'join') this.instanceOf(at)
      else if (type === 'ok' && f === 'fenced') fencings.push(at)
    }
    for (const [invoked, at] of fetches) this.checkFetch(invoked, at)
    for (const at of fencings) this.checkFencing(at)
  }

  private step(at: number, text: string): ExplanationStep {
    const { index, time } = this.history[at]!
    return { text, operation: index, time }
  }

  private takeDeletion(at: number): void {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    this.ended.set(group, Math.max(this.ended.get(group) ?? 0, numberOf(operation, fields, 'generation')))
    this.deletions.push({ group, at })
    for (const [key, owner] of this.latest) if (owner.group === group) this.latest.delete(key)
  }

  private takeAssignment(at: number): void {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    const member = textOf(operation, fields, 'member')
    const generation = numberOf(operation, fields, 'generation')
    if (generation <= (this.ended.get(group) ?? -1)) return
    for (const partition of listOf(operation, fields['partitions'])) {
      const key = keyOf(group, partition)
      let generations = this.owners.get(key)
      if (generations === undefined) this.owners.set(key, (generations = new Map()))
      const other = generations.get(generation)
      if (other !== undefined && other.member !== member)
        this.addDoubleOwnership({ group, generation, partition, members: [other.member, member] }, [
          this.step(other.at, `${other.member} is assigned ${partition}.`),
          this.step(at, `${member} is assigned ${partition} in the same generation.`),
        ])
      const owner: Ownership = { group, member, generation, at }
      generations.set(generation, owner)
      const before = this.latest.get(key)
      if (before === undefined || before.generation < generation) this.latest.set(key, owner)
    }
  }

  /**
   * Returns the member instance that ran an operation, and all known instances of the member. Registers the instance
   * if this operation is its first: the history may lack its `join`.
   */
  private instanceOf(at: number): { readonly own: Instance; readonly all: readonly Instance[] } {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const key = keyOf(textOf(operation, fields, 'group'), textOf(operation, fields, 'member'))
    const name = typeof operation['consumer'] === 'string' ? operation['consumer'] : operation.process
    let all = this.instances.get(key)
    if (all === undefined) this.instances.set(key, (all = []))
    let own = all.find(one => one.name === name)
    if (own === undefined) all.push((own = { name, began: at }))
    return { own, all }
  }

  /** Only an instance that started later may replace another instance. */
  private checkFencing(at: number): void {
    const { own, all } = this.instanceOf(at)
    if (all.some(({ began }) => began > own.began)) return
    const fields = fieldsOf(this.history[at]!)
    const group = String(fields['group'])
    const member = String(fields['member'])
    this.found.add('fenced-living-member', () => ({
      title: `${member}, a running member of group ${group}, was fenced.`,
      evidence: { group, member },
      steps: [
        this.step(own.began, `An instance of ${member} starts.`),
        this.step(at, 'It is fenced, as if a newer instance had replaced it.'),
      ],
      contradiction:
        'Only a newer instance with the same group.instance.id fences a static member; however, no newer instance ' +
        `of ${member} has started.`,
    }))
  }

  private addDoubleOwnership({ group, generation, partition, members }: DoubleOwnership, steps: ExplanationStep[]) {
    this.found.add('double-ownership', () => ({
      title: `${members.join(' and ')} both own ${partition} in generation ${generation} of group ${group}.`,
      evidence: { group, partition, generation, members },
      steps,
      key: partition,
      contradiction: 'A partition has at most one owner in a group and generation.',
    }))
  }

  private beginCommit(at: number): void {
    for (const [key, offset] of this.offsetsOf(at)) {
      let commits = this.commits.get(key)
      if (commits === undefined) this.commits.set(key, (commits = []))
      commits.push({ offset, invoked: at, completed: Number.POSITIVE_INFINITY })
    }
  }

  private endCommit(invoked: number, at: number): void {
    const operation = this.history[invoked]!
    const { type } = this.history[at]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    const member = textOf(operation, fields, 'member')
    const generation = numberOf(operation, fields, 'generation')
    for (const [key, offset, partition] of this.offsetsOf(invoked)) {
      const commits = this.commits.get(key)!
      const place = commits.findLastIndex(one => one.invoked === invoked)
      if (type === 'fail') commits.splice(place, 1)
      if (type !== 'ok') continue
      commits[place]!.completed = at
      const owner = this.latest.get(key)
      if (
        owner === undefined ||
        generation < 0 ||
        owner.generation <= generation ||
        owner.member === member ||
        owner.at >= invoked
      )
        continue
      this.found.add('fenced-commit', () => ({
        title:
          `${member} committed offset ${offset} of ${partition} in generation ${generation}, after ${owner.member} ` +
          `had become its owner in generation ${owner.generation}.`,
        key: partition,
        ...(offset === null ? {} : { offset }),
        evidence: { group, partition, member, generation, owner: owner.member, later: owner.generation },
        steps: [
          this.step(owner.at, `${owner.member} is assigned ${partition} in generation ${owner.generation}.`),
          this.step(invoked, `${member} begins to commit offset ${offset} in generation ${generation}.`),
          { ...this.step(at, 'The commit is acknowledged.'), fact: { code: 'acknowledged' } },
        ],
        contradiction:
          'The coordinator rejects commits of an earlier generation (ILLEGAL_GENERATION, STALE_MEMBER_EPOCH).',
      }))
    }
  }

  private offsetsOf(at: number): (readonly [key: string, offset: number | null, partition: string])[] {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    const { offsets } = fields
    if (typeof offsets !== 'object' || offsets === null || Array.isArray(offsets))
      throw wrongShape(operation, 'offsets must be a map of partitions to offsets')
    return Object.entries(offsets as JsonFields).map(([partition, offset]) => {
      if (offset !== null && (typeof offset !== 'number' || !Number.isSafeInteger(offset)))
        throw wrongShape(operation, 'an offset must be a whole number')
      return [keyOf(group, partition), offset, partition] as const
    })
  }

  /**
   * A fetch may return any commit that is not certainly overwritten. A commit is overwritten if another commit began
   * after it had ended, and ended before the fetch began.
   */
  private checkFetch(invoked: number, at: number): void {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    const partition = textOf(operation, fields, 'partition')
    const offset = fields['offset'] ?? null
    const commits = this.commits.get(keyOf(group, partition)) ?? []
    // Search backwards from the last commit, because the right commit is nearly always near. `hiding` is the first
    // commit found that ended before the fetch began. It has overwritten all commits that ended before `hiding` began.
    let hiding: Commit | undefined
    for (let place = commits.length - 1; place >= 0; place--) {
      const one = commits[place]!
      if (one.invoked >= at) continue
      if (one.offset === offset && (hiding === undefined || one.completed >= hiding.invoked)) return
      if (hiding === undefined && one.completed < invoked) hiding = one
    }
    // A fetch may find no offset if no commit had ended before it, or if the group was deleted after `hiding` began.
    if (
      offset === null &&
      (hiding === undefined ||
        this.deletions.some(deletion => deletion.group === group && deletion.at > hiding.invoked && deletion.at < at))
    )
      return
    const returned = offset === null ? undefined : commits.findLast(one => one.offset === offset && one.invoked < at)
    const isRegression = offset === null || returned !== undefined
    this.found.add(isRegression ? 'commit-regression' : 'invented-commit', () => ({
      title: isRegression
        ? `The committed offset of ${partition} went back to ${offset ?? 'nothing'}.`
        : `The committed offset of ${partition} was read as ${JSON.stringify(offset)}, but no member had committed ` +
          'that offset.',
      key: partition,
      evidence: { group, partition, offset, ...(hiding === undefined ? {} : { committed: hiding.offset }) },
      steps: [
        ...(returned === undefined
          ? []
          : [this.step(returned.invoked, `The commit of offset ${returned.offset} begins.`)]),
        ...(hiding === undefined ? [] : [this.step(hiding.completed, `Offset ${hiding.offset} is committed.`)]),
        this.step(invoked, 'A client reads the committed offset.'),
        this.step(at, `The result is ${offset === null ? 'that no offset is committed' : JSON.stringify(offset)}.`),
      ],
      contradiction: isRegression
        ? 'An acknowledged offset stays committed until a later commit replaces it.'
        : 'Only offsets that were committed can be read.',
    }))
  }

  private checkStableGroup(at: number): void {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    const generation = numberOf(operation, fields, 'generation')
    const members = fields['members']
    if (typeof members !== 'object' || members === null || Array.isArray(members))
      throw wrongShape(operation, 'members must be a map of members to their partitions')
    const owner = new Map<string, string>()
    for (const [member, partitions] of Object.entries(members as JsonFields)) {
      for (const partition of listOf(operation, partitions)) {
        const other = owner.get(partition)
        if (other !== undefined)
          this.addDoubleOwnership({ group, generation, partition, members: [other, member] }, [
            this.step(at, `The group is stable, and both ${other} and ${member} own ${partition}.`),
          ])
        owner.set(partition, member)
      }
    }
    for (const partition of listOf(operation, fields['partitions'])) {
      if (owner.has(partition)) continue
      this.found.add('unassigned-partition', () => ({
        title: `${partition} has no owner, although group ${group} is stable.`,
        evidence: { group, partition, generation },
        key: partition,
        steps: [
          this.step(
            at,
            `The group is stable in generation ${generation}, with the members ${[...new Set(owner.values())].join(', ') || 'nobody'}.`,
          ),
        ],
        contradiction: 'A stable group owns every partition that it subscribes to.',
      }))
    }
  }
}

function keyOf(group: string, partition: string): string {
  return JSON.stringify([group, partition])
}

function listOf(operation: Operation, value: Json | undefined): string[] {
  const list = Array.isArray(value) ? (value as readonly Json[]) : undefined
  if (list === undefined || !list.every(one => typeof one === 'string' || typeof one === 'number'))
    throw wrongShape(operation, 'partitions must be a list of names')
  return list.map(String)
}
