/** Turns the lines and the requests of one real process into the operations of a history. */
import type { ClientRecorder, OpenOperation } from '../../../../workloads/contract.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Future } from '../../../base/task.ts'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { SendResult } from '../../../kafka/client/producer/send-result.ts'
import type { FetchResponsePartitionData } from '../../../kafka/protocol/generated/types.ts'
import {
  baseOffsetOf,
  batchPositions,
  isControlOf,
  nextOffsetOf,
  producerIdOf,
} from '../../../kafka/protocol/records/record-batch.ts'
import { READ_COMMITTED, recordsFrom } from '../../../kafka/wire/tap/fetched-records.ts'
import type { NamedPartition } from '../../../kafka/wire/tap/log-names.ts'
import type { Subscriber, TappedExchange } from '../../../kafka/wire/tap/tap.ts'
import { dataIn } from '../../../service/hosting/traffic/seen-records.ts'
import type { TimedPlace, LibraryReports } from './reported.ts'
import { type Place, readLine, TOPIC, type VerifiableEvent } from './verifiable-protocol.ts'

/** A larger step is no value of the protocol. */
const MAX_UNSEEN_SENDS = 100_000

export const valueOf = ({ value }: { readonly value: Uint8Array | null }): string =>
  value === null ? 'null' : decodeUtf8(value)

export class ProcessHistory implements Subscriber {
  private readonly env: Env
  private readonly recorder: ClientRecorder
  private readonly reported: LibraryReports
  private readonly name: string
  /** By value. Undefined: the send is complete. */
  private readonly sends = new Map<string, OpenOperation | undefined>()
  private nextNumber = 0
  private printsRecords = false

  constructor(env: Env, recorder: ClientRecorder, reported: LibraryReports) {
    this.env = env
    this.recorder = recorder
    this.reported = reported
    this.name = env.incarnation === 0 ? env.node : `${env.node}#${env.incarnation}`
  }

  wrote(line: string): void {
    const event = readLine(line)
    if (event !== undefined) this.take(event)
  }

  apiVersions({ request: { clientSoftwareName, clientSoftwareVersion } }: TappedExchange<'apiVersions'>): void {
    if (clientSoftwareName) this.reported.software.set(this.env.node, `${clientSoftwareName} ${clientSoftwareVersion}`)
  }

  write({ request: { acks, partitions } }: TappedExchange<'write'>): void {
    const { reported } = this
    if (acks !== -1 && reported.acks !== 0) reported.acks = acks === 0 ? 0 : 1
    for (const { records } of partitions) {
      const sent = records === null ? [] : dataIn(records)
      if (sent.length > 0 && producerIdOf(records!, 0) < 0) reported.isIdempotent = false
      for (const record of sent) this.invoke(valueOf(record))
    }
  }

  read({ request, onResponse }: TappedExchange<'read'>): void {
    this.reported.readsUncommitted ||= request.isolationLevel !== READ_COMMITTED
    onResponse(({ fetched }) => {
      for (const { data, ...named } of fetched) this.receive(keyOf(named), data, request.isolationLevel)
    })
  }

  commit({ onResponse }: TappedExchange<'commit'>): void {
    onResponse(({ stored }) => {
      for (const { offset, ...named } of stored) {
        const place = { key: keyOf(named), offset }
        if (!this.isConfirmed(place)) this.reported.confirmed.set(place.key, this.at(place))
      }
    })
  }

  take(event: VerifiableEvent): void {
    const { reported, recorder, name: consumer } = this
    switch (event.kind) {
      case 'acknowledged': {
        const { key, offset, value } = event
        reported.acknowledged.set(key, (reported.acknowledged.get(key) ?? 0) + 1)
        return this.complete(value)?.ok([['send', key, [offset < 0 ? null : offset, value]]])
      }
      case 'send-failed':
        // The protocol does not say whether the record may have been stored.
        return this.complete(event.value)?.info(event.error)
      case 'delivered':
        this.printsRecords = true
        return this.deliver(event, event.value)
      case 'consumed':
        for (const { key, offset: first, lastOffset } of this.printsRecords ? [] : event.spans)
          for (const [offset, value] of reported.fetched.get(key) ?? [])
            if (offset >= first && offset <= lastOffset) this.deliver({ key, offset }, value)
        return
      case 'rebalanced':
        // The rules for clients check where it begins again.
        return recorder.invoke('reset', Object.fromEntries(event.keys.map(key => [key, null])), { consumer }).ok(null)
      case 'committed':
        for (const place of event.offsets) if (!this.isConfirmed(place)) reported.unconfirmed.push(this.at(place))
        return
      case 'called':
        return void reported.calls.add(event.call)
      case 'malformed':
        reported.problem ??= `${this.env.node} does not follow the protocol: ${event.problem}`
    }
  }

  /** Records a send of a simulated producer. */
  follow(value: string, send: () => Future<SendResult>): Future<SendResult> {
    this.invoke(value)
    const sent = send()
    sent.onSettled(() => {
      const result = sent.result()
      const key = partitionName(TOPIC, result.partition)
      if (result.ok) this.take({ kind: 'acknowledged', key, offset: result.offset, value })
      else this.take({ kind: 'send-failed', value, error: result.error })
    })
    return sent
  }

  /** The protocol tells only the end of a send. Its value shows which sends have begun before it. */
  private invoke(value: string): void {
    const begin = (one: string): void => {
      if (this.sends.has(one)) return
      const extra = { producer: this.name, sequence: this.sends.size }
      this.sends.set(one, this.recorder.invoke('send', [['send', TOPIC, one]], extra))
    }
    const prefix = value.slice(0, value.indexOf('.') + 1)
    const number = Number(value.slice(prefix.length))
    if (number - this.nextNumber < MAX_UNSEEN_SENDS)
      while (this.nextNumber < number) begin(`${prefix}${this.nextNumber++}`)
    begin(value)
  }

  private receive(key: string, data: FetchResponsePartitionData, isolationLevel: number): void {
    const { records, abortedTransactions } = data
    if (records === null) return
    const hidden = inner(this.reported.hidden, key)
    const received = dataIn(records)
    const offsets = new Set(received.map(({ offset }) => offset))
    for (const at of batchPositions(records))
      for (let offset = baseOffsetOf(records, at); offset < nextOffsetOf(records, at); offset++)
        if (!offsets.has(offset)) hidden.set(offset, isControlOf(records, at) ? 'marker' : 'gap')
    const hasAborted = isolationLevel === READ_COMMITTED && (abortedTransactions?.length ?? 0) > 0
    const committed = hasAborted ? new Map(recordsFrom(data, 0, true).records) : undefined
    for (const record of received)
      if (committed?.has(record.offset) === false) hidden.set(record.offset, 'aborted')
      else inner(this.reported.fetched, key).set(record.offset, valueOf(record))
  }

  private complete(value: string): OpenOperation | undefined {
    this.invoke(value)
    const operation = this.sends.get(value)
    this.sends.set(value, undefined)
    return operation
  }

  private deliver({ key, offset }: Place, value: string): void {
    const { reported, env } = this
    if (offset < 0) return void (reported.problem ??= `${env.node} has printed a record with offset ${offset}`)
    this.recorder.invoke('poll', [['poll']], { consumer: this.name }).ok([['poll', { [key]: [[offset, value]] }]])
    let hiddenBefore = 0
    while (reported.isHidden(key, offset - hiddenBefore - 1)) hiddenBefore++
    const partition = Number(key.slice(TOPIC.length + 1))
    env.observe({ kind: 'client-delivered', topic: TOPIC, partition, offset, hiddenBefore })
    const delivered = inner(reported.delivered, key)
    if (!delivered.has(offset)) delivered.set(offset, this.at({ key, offset }))
    reported.deliveries.set(env.node, (reported.deliveries.get(env.node) ?? 0) + 1)
  }

  private isConfirmed({ key, offset }: Place): boolean {
    return offset <= (this.reported.confirmed.get(key)?.offset ?? 0)
  }

  private at({ key, offset }: Place): TimedPlace {
    return { key, offset, host: this.env.node, time: this.env.now() }
  }
}

/** Newer requests name a topic by its id, and the cluster has only one. */
const keyOf = ({ name, partition }: NamedPartition): string => partitionName(name || TOPIC, partition)

function inner<V>(all: Map<string, Map<number, V>>, key: string): Map<number, V> {
  if (!all.has(key)) all.set(key, new Map())
  return all.get(key)!
}
