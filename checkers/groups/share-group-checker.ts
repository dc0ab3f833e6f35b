/**
 * `share-group`: a share group (KIP-932) as a queue of leased messages. The history of its members:
 *
 *   acquire       {group, member}
 *                 ok: {group, member, limit, records: {partition: [[offset, value, deliveries, ago], ...]},
 *                      unreadable: {partition: [offset, ...]}}
 *                 `ago`: how many acquires before this one the member requested the record, which the client then
 *                 buffered; absent: 0, this acquire requested it
 *   acknowledge   {group, member, partition, limit,
 *                  records: [[offset, 'accept' | 'release' | 'reject', deliveries], ...]}
 *                 ok: it counts; fail: it definitely does not count; info: unknown
 *   in-log        ok: {group, records: {partition: [[offset, value], ...]}}
 *                 the records in the log when everything has settled and the group has nothing left to hand out
 *
 * Share groups owe delivery at least once, in any order. Every record is handed out to some member. A record that was
 * accepted, rejected or released for the last time is not handed out again. No record is handed out more often than the
 * limit.
 *
 * A history does not show which member holds a record: a lock ends with its timeout, with the session, or with the
 * leader of the partition, and clients learn that late. The checker `single-holder`, which sees what the brokers do,
 * checks that only one member holds a record at a time. Two successful acknowledgements of one record are also correct:
 * below the start offset of the share partition the leader accepts them without a check.
 */
import type { History, Json, Operation, Process } from '../../src/history/operation.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import type { Checker, CheckContext, CheckResult, ExplanationStep } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import { isSame } from '../identity.ts'
import { isOffset, noOffset } from '../offset.ts'
import { show } from '../show.ts'
import { unknownFunction } from '../collections/recorded-values.ts'
import { coded } from '../verdict.ts'

interface Delivery {
  readonly member: string
  readonly value: Json
  /** Kafka's delivery count, from 1 on. */
  readonly deliveries: number
  /** Places in the history: the acquire that requested the record, and the completion that returned it. */
  readonly invoked: number
  readonly at: number
}

interface Decision {
  readonly member: string
  readonly type: string
  readonly invoked: number
  readonly at: number
}

interface Leased {
  readonly group: string
  readonly partition: string
  readonly offset: number
  readonly deliveries: Delivery[]
  /** The first confirmed acknowledgement that is final. */
  decided: Decision | undefined
  /** How often members began to release the record. */
  released: number
  /** A member acquired the record, but got a damaged batch: this counts as delivered. */
  isUnreadable: boolean
}

type Fields = { readonly [name: string]: Json | undefined }

const FUNCTIONS: readonly string[] = ['acquire', 'acknowledge', 'in-log']

export const shareGroupChecker: Checker = {
  name: 'share-group',
  describes:
    'share groups: every record is delivered, within the delivery limit, and not again after its final ' +
    'acknowledgement',
  concerns: ({ f }) => FUNCTIONS.includes(f),
  check(history: History, context: CheckContext): CheckResult {
    const found = new FindingCollector('share-group', context.guarantees)
    new ShareHistory(history, context, found).check()
    const isOpen = context.isRecorded === true && !history.some(({ f, type }) => f === 'in-log' && type === 'ok')
    return found.result(
      coded(
        'incomplete-history',
        isOpen ? 'Without `in-log` it is unknown whether every record was delivered.' : undefined,
      ),
    )
  },
}

class ShareHistory {
  private readonly history: History
  private readonly context: CheckContext
  private readonly found: FindingCollector
  /** By offset, partition and group. */
  private readonly leased = new Map<string, Leased>()
  /** By process: the place of its last invocation, until that completes. */
  private readonly open = new Map<Process, number>()
  /** Places of the acquires of each member, in order. */
  private readonly acquires = new Map<string, number[]>()

  constructor(history: History, context: CheckContext, found: FindingCollector) {
    this.history = history
    this.context = context
    this.found = found
  }

  check(): void {
    let inLog = -1
    for (let at = 0; at < this.history.length; at++) {
      const operation = this.history[at]!
      const { process, type, f } = operation
      if (process === 'nemesis') continue
      if (!FUNCTIONS.includes(f)) throw unknownFunction(operation, 'share-group', FUNCTIONS)
      if (type === 'invoke') {
        this.open.set(process, at)
        if (f === 'acknowledge') this.beginAcknowledge(at)
        else if (f === 'acquire') this.beginAcquire(at)
        continue
      }
      const invoked = this.open.get(process)!
      this.open.delete(process)
      if (type !== 'ok') continue
      if (f === 'acquire') this.endAcquire(invoked, at)
      else if (f === 'acknowledge') this.endAcknowledge(invoked, at)
      else inLog = at
    }
    for (const one of this.leased.values()) this.checkRecord(one)
    if (inLog !== -1) this.checkLog(inLog)
  }

  private beginAcquire(at: number): void {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const key = `${textOf(operation, fields, 'group')} ${textOf(operation, fields, 'member')}`
    const places = this.acquires.get(key)
    if (places === undefined) this.acquires.set(key, [at])
    else places.push(at)
  }

  private endAcquire(invoked: number, at: number): void {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    const member = textOf(operation, fields, 'member')
    const limit = Number(fields['limit'] ?? Infinity)
    for (const [partition, records] of mapOf(operation, fields['records'])) {
      for (const record of records) {
        const [offset, value, deliveries, ago = 0] = record as [number, Json, number, number?]
        const one = this.of(group, partition, offset)
        const acquires = this.acquires.get(`${group} ${member}`)!
        const delivery = {
          member,
          value,
          deliveries,
          invoked: ago === 0 ? invoked : (acquires[acquires.length - 1 - ago] ?? 0),
          at,
        }
        one.deliveries.push(delivery)
        if (deliveries > limit) this.tooOften(one, delivery, limit)
      }
    }
    for (const [partition, offsets] of mapOf(operation, fields['unreadable'] ?? {}, offset => offset))
      for (const offset of offsets) this.of(group, partition, offset as number).isUnreadable = true
  }

  private endAcknowledge(invoked: number, at: number): void {
    const operation = this.history[invoked]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    const member = textOf(operation, fields, 'member')
    const partition = textOf(operation, fields, 'partition')
    const limit = Number(fields['limit'] ?? Infinity)
    for (const record of listOf(operation, partition, fields['records'])) {
      const [offset, type, deliveries] = record as [number, string, number]
      // Below the delivery limit a released record becomes available again, so only the last release is final.
      if (type === 'release' && deliveries < limit) continue
      const one = this.of(group, partition, offset)
      one.decided ??= { member, type, invoked, at }
    }
  }

  private beginAcknowledge(at: number): void {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const partition = textOf(operation, fields, 'partition')
    for (const record of listOf(operation, partition, fields['records'])) {
      const [offset, type] = record as [number, string]
      if (type === 'release') this.of(textOf(operation, fields, 'group'), partition, offset).released++
    }
  }

  private checkRecord(one: Leased): void {
    const { deliveries, decided } = one
    const first = deliveries[0]
    const other = deliveries.find(({ value }) => !isSame(value, first?.value ?? null))
    if (first !== undefined && other !== undefined)
      this.wrong(one, first.value, this.step(first.at, `${first.member} gets ${show(first.value)}.`), other)
    const again = decided === undefined ? undefined : deliveries.find(({ invoked }) => invoked > decided.at)
    if (decided === undefined || again === undefined) {
      // More deliveries than releases explain: a lock expired, a session ended or a leader failed. Counted, but no
      // violation.
      if (deliveries.length > one.released + 1) this.repeated(one)
      return
    }
    const before = deliveries.findLast(({ at, member }) => at < decided.at && member === decided.member)
    this.found.add('redelivered-record', () => ({
      title:
        `Offset ${one.offset} of ${one.partition} was delivered to ${again.member} after the final acknowledgement ` +
        `by ${decided.member}.`,
      key: one.partition,
      offset: one.offset,
      evidence: {
        group: one.group,
        partition: one.partition,
        offset: one.offset,
        decided: decided.type,
        members: [decided.member, again.member],
      },
      steps: [
        ...(before === undefined
          ? []
          : [this.step(before.at, `${before.member} gets offset ${one.offset}, delivery ${before.deliveries}.`)]),
        this.step(decided.invoked, `${decided.member} begins to ${decided.type} it.`),
        this.step(decided.at, 'The broker confirms this.'),
        this.step(again.invoked, `${again.member} requests records.`),
        this.step(again.at, `It gets offset ${one.offset}, delivery ${again.deliveries}.`),
      ],
      contradiction: 'A confirmed acknowledgement is final, because the broker persists it before the response.',
    }))
  }

  private checkLog(at: number): void {
    const operation = this.history[at]!
    const fields = fieldsOf(operation)
    const group = textOf(operation, fields, 'group')
    for (const [partition, records] of mapOf(operation, fields['records'])) {
      for (const record of records) {
        const [offset, value] = record as [number, Json]
        const one = this.of(group, partition, offset)
        const delivery = one.deliveries[0]
        if (delivery !== undefined) {
          if (!isSame(delivery.value, value))
            this.wrong(one, value, this.step(at, `The log contains ${show(value)} at offset ${offset}.`), delivery)
          continue
        }
        if (one.isUnreadable) continue
        this.found.add(
          'undelivered-record',
          () => ({
            title: `Record ${show(value)} at offset ${offset} of ${partition} was never delivered.`,
            key: partition,
            offset,
            evidence: { group, partition, offset, value },
            steps: [
              this.step(
                at,
                `The log contains ${show(value)} at offset ${offset} of ${partition}, and group ${group} has no ` +
                  'records left to deliver.',
              ),
            ],
            contradiction: 'A share group delivers every record at least once, starting at its first offset.',
          }),
          // If not all partitions were read to their end, the group may still deliver the record: no violation.
          this.context.drained ? undefined : 'never',
        )
      }
    }
  }

  private repeated({ group, partition, offset, deliveries }: Leased): void {
    this.found.add('repeated-delivery', () => ({
      title: `Offset ${offset} of ${partition} was delivered ${deliveries.length} times.`,
      key: partition,
      offset,
      evidence: { group, partition, offset, members: deliveries.map(({ member }) => member) },
      steps: deliveries
        .slice(0, 6)
        .map(({ member, at, deliveries: count }) =>
          this.step(at, `${member} gets offset ${offset}, delivery ${count}.`),
        ),
      contradiction:
        'Share groups deliver at least once: a record is delivered again when its lock expires, the session ends ' +
        'or the leader fails.',
    }))
  }

  private tooOften(one: Leased, { member, deliveries, at }: Delivery, limit: number): void {
    this.found.add('too-many-deliveries', () => ({
      title: `Offset ${one.offset} of ${one.partition} was delivered ${deliveries} times.`,
      key: one.partition,
      offset: one.offset,
      evidence: { group: one.group, partition: one.partition, offset: one.offset, deliveries, limit },
      steps: [this.step(at, `${member} gets offset ${one.offset}, delivery ${deliveries}.`)],
      contradiction: `After ${limit} deliveries a record is archived.`,
    }))
  }

  private wrong(one: Leased, value: Json, source: ExplanationStep, { member, value: delivered, at }: Delivery): void {
    this.found.add('wrong-record', () => ({
      title:
        `${member} got ${show(delivered)} at offset ${one.offset} of ${one.partition}, but the log contains ` +
        `${show(value)} there.`,
      key: one.partition,
      offset: one.offset,
      evidence: { group: one.group, partition: one.partition, offset: one.offset, value, delivered },
      steps: [source, this.step(at, `${member} gets ${show(delivered)}.`)],
      contradiction: 'Each offset of a partition contains one value.',
    }))
  }

  private of(group: string, partition: string, offset: number): Leased {
    const key = `${offset} ${partition} ${group}`
    let one = this.leased.get(key)
    if (one === undefined)
      this.leased.set(
        key,
        (one = { group, partition, offset, deliveries: [], decided: undefined, released: 0, isUnreadable: false }),
      )
    return one
  }

  private step(at: number, text: string): ExplanationStep {
    const { index, time } = this.history[at]!
    return { text, operation: index, time }
  }
}

function fieldsOf(operation: Operation): Fields {
  const { value } = operation
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw wrongShape(operation, 'the value must be a map')
  return value as Fields
}

function textOf(operation: Operation, fields: Fields, name: string): string {
  const value = fields[name]
  if (typeof value !== 'string') throw wrongShape(operation, `${name} must be a text`)
  return value
}

type OffsetOf = (record: Json) => Json | undefined
const offsetFirst: OffsetOf = record => (Array.isArray(record) ? (record as readonly Json[])[0] : undefined)

/** Validates the records of a partition, each with its offset. */
function listOf(
  operation: Operation,
  partition: string,
  value: Json | undefined,
  offsetOf = offsetFirst,
): readonly Json[] {
  if (!Array.isArray(value)) throw wrongShape(operation, 'records must be a list')
  for (const record of value as readonly Json[])
    if (!isOffset(offsetOf(record))) throw noOffset(operation.index, offsetOf(record), partition)
  return value as readonly Json[]
}

function mapOf(
  operation: Operation,
  value: Json | undefined,
  offsetOf = offsetFirst,
): (readonly [string, readonly Json[]])[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw wrongShape(operation, 'records must be a map of partitions to lists')
  return Object.entries(value as Fields).map(
    ([partition, records]) => [partition, listOf(operation, partition, records, offsetOf)] as const,
  )
}

function wrongShape(operation: Operation, what: string): TrialError {
  return new TrialError(
    'input',
    `Operation ${operation.index} (${operation.f}) has the wrong format for share-group: ${what}.`,
  )
}
