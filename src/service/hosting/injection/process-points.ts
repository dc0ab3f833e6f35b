/**
 * Names the injection points that one simulated process passes: the instants before its requests to brokers, databases
 * and HTTP hosts, and before their responses. It reports each to the nemesis, which may inject a fault there, and in
 * the baseline to the `PointSurvey`.
 */
import type { SqlStatement } from '../../../base/sql/classify.ts'
import { BROKER_PORT } from '../../../config/cluster.ts'
import { type InjectionPoint, isOfStart, MAX_OCCURRENCES, pointName } from '../../../config/injection-point.ts'
import type { Chunk, Frame } from '../../../simulator/api/network.ts'
import { POSTGRES_HOST } from '../../databases/postgres-host.ts'
import { STORE_NAMES } from '../../definition/stores.ts'
import type { SeededDefinition } from '../../definition/feeds/seeds.ts'
import type { MessageGate } from '../../../../workloads/injection/failing-connection.ts'
import type { Address, HttpRequest } from '../runtime.ts'
import { noRequestedTopics } from '../traffic/requested-topics.ts'
import { topicLookup } from '../../../../workloads/injection/topic-lookup.ts'
import { InputRecords } from './input-records.ts'
import { type KafkaProcess, KafkaMessages } from './kafka-messages.ts'
import { withHost } from '../../../../workloads/injection/point-survey.ts'
import { StatementMessages, messageOfCall } from './statement-messages.ts'
import { mergeMessages, type ServiceMessage, type ServiceMessageReader } from './service-message.ts'
import type { InputOperation } from '../../../config/input.ts'
import { noteWrite } from './sent-writes.ts'
import { sinkName } from '../../../base/names/sink-name.ts'
import type { HostContext } from '../service-state.ts'

type Phase = 'before' | 'after'
type Message = InjectionPoint & Pick<ServiceMessage, 'ids' | 'sink'>

const DATABASES = [POSTGRES_HOST, ...STORE_NAMES] as const

interface Place {
  readonly occurrence: number
  readonly feed: string | undefined
  readonly step?: InputOperation | undefined
}

const namesAt = (name: string, places: readonly Place[]): readonly string[] => [
  ...places.map(({ occurrence }) => pointName(name, occurrence, undefined)),
  ...places.map(({ occurrence, feed }) => pointName(name, occurrence, feed)),
]

export class ProcessPoints {
  private readonly context: HostContext
  private readonly records: InputRecords
  private readonly topics = noRequestedTopics()
  private readonly kafka: KafkaProcess = { hasConnected: false, isReading: false, inTransaction: new Map() }
  /** By record, how often each point has come since the record was delivered. */
  private readonly counts = new Map<number, Map<string, number>>()
  /** A message without an id belongs to the records that the process has last worked on. */
  private current: readonly number[] = []
  /** Like `current`, but a message that has only the number of an entity also changes it. */
  private inputs: readonly number[] = []

  private constructor(context: HostContext, records: InputRecords) {
    this.context = context
    this.records = records
  }

  /** Returns undefined in a run that does not use injection points. */
  static of(context: HostContext, definition: SeededDefinition): ProcessPoints | undefined {
    const { facts, runState, allOperations } = context
    if (!facts.awaitedPoints && runState.given.pointSurvey === undefined) return undefined
    runState.inputRecords ??= new InputRecords(definition, allOperations)
    return new ProcessPoints(context, runState.inputRecords)
  }

  gate({ host, port }: Address): MessageGate | undefined {
    const reader = this.readerOf(host, port)
    const pass = (phase: Phase, steps: readonly ServiceMessage[]): void => {
      for (const step of mergeMessages(steps)) this.pass(phase, step, host)
    }
    return (
      reader && {
        request: frame => pass('before', reader.request(frame)),
        response: frame => pass('after', reader.response(frame)),
      }
    )
  }

  call(phase: Phase, request: HttpRequest, isWrite: boolean): void {
    const kind = isWrite ? 'write' : 'read'
    const step = { ...messageOfCall(request, this.records.has, this.records.follow), kind } as const
    for (const name of [step.name, withHost(step.name, step.scope!)]) this.pass(phase, { ...step, name }, null)
  }

  /** SQLite runs within the process, so its statements have no response that could be lost. */
  writesToSqlite({ verb, writes }: SqlStatement, ids: readonly number[], inTransaction: Message['inTransaction']) {
    const name = ['sqlite', verb, ...writes.flatMap(table => table.name || [])].join(' ')
    const point = { name, kind: 'write', protocol: 'sqlite', inTransaction, ids: ids.filter(this.records.has) } as const
    // Plans and scenarios of earlier releases have this text in place of each table, and must still match.
    const releasedName = ['sqlite', verb, ...writes.map(() => '[object Object]')].join(' ')
    const sink = writes.length === 1 ? sinkName('table', writes[0]!.name) : undefined
    this.pass('before', { ...point, sink }, null, releasedName)
  }

  /** Notes that the process has received the input request with this id. */
  requested(id: number): void {
    if (this.records.has(id)) this.inputs = this.current = [id]
  }

  private readerOf(peer: string, port: number): ServiceMessageReader<Frame> | undefined {
    const { records, context } = this
    if (port === BROKER_PORT && context.spec.config.bootstrapServers?.includes(peer) === true) {
      const topicOf = topicLookup(context.logEnds).nameOf
      return new KafkaMessages(this.kafka, {
        tracker: records,
        topics: this.topics,
        topicOf,
        follow: records.follow,
        hasApi: records.hasApi,
        hasOperations: records.hasOperations,
      })
    }
    const protocol = DATABASES.find(name => name === peer)
    if (protocol === undefined) return undefined
    const statements = new StatementMessages(
      { protocol, peer, isEntity: records.isEntity },
      context.runState,
      records.has,
      () => {},
    )
    return {
      request: ({ body }) => statements.request((body as Chunk).bytes),
      response: ({ body }) => statements.response((body as Chunk).bytes),
    }
  }

  /** @param releasedName another name for which a fault may wait. It has its own occurrences, and is not surveyed. */
  private pass(phase: Phase, given: Message, peer: string | null, releasedName?: string): void {
    const { env, runState, stop } = this.context
    const message = { ...given, ids: given.ids.filter(this.records.has) }
    const inputs = given.ids.length > 0 ? this.records.withEntities(given.ids) : this.inputs
    if (given.kind !== 'commit') this.inputs = inputs
    const name = `${phase} ${this.records.withoutEntities(message.name)}`
    const isWrite = phase === 'before' && message.kind === 'write' && !message.endsTransaction
    if (isWrite) runState.coverage.wrote()
    const places = isOfStart(message) ? [{ occurrence: 1, feed: undefined }] : this.count(name, message)
    if (phase === 'after' && message.kind === 'commit') this.records.commit(given.ids)
    // The steps of one fetch share their counts, so a message for an entity may be beyond the limit without any loop.
    if (places.length === 0 && (given.kind === 'write' ? inputs : given.ids).some(this.records.isEntity)) {
      const names = [pointName(name, MAX_OCCURRENCES + 1, undefined)]
      env.observe({ kind: 'injection-point', names, isOfRecord: true, peer, inputs })
    }
    if (places.length === 0) return
    // The requests with which a process leaves its group are no part of its work.
    if (!stop.isSettled) runState.given.pointSurvey?.add({ ...message, name }, places, env.now())
    // Broken records are sent last, so the service may only read them after the fault phase.
    if (isWrite && (!stop.isSettled || this.records.hasBroken)) noteWrite(runState.sentWrites, name, message)
    if (!isOfStart(message) && (message.ids.length > 0 ? message.ids : this.current).every(this.records.isSpared))
      return
    const released = releasedName === undefined ? name : `${phase} ${releasedName}`
    const names = [
      ...namesAt(name, places),
      ...(released === name ? [] : namesAt(released, this.count(released, message))),
    ]
    env.observe({ kind: 'injection-point', names: [...new Set(names)], isOfRecord: !isOfStart(message), peer, inputs })
  }

  private count(name: string, { kind, ids }: Message): readonly Place[] {
    if (ids.length > 0 && kind !== 'commit') this.current = ids
    return (ids.length > 0 ? ids : this.current).flatMap(id => {
      if (kind === 'fetch' || !this.counts.has(id)) this.counts.set(id, new Map())
      const counts = this.counts.get(id)!
      const occurrence = (counts.get(name) ?? 0) + 1
      counts.set(name, occurrence)
      // Reads without an id that come again and again are those of a poller.
      const limit = kind === 'read' && ids.length === 0 ? 1 : MAX_OCCURRENCES
      return occurrence > limit ? [] : { occurrence, feed: this.records.feedOf(id), step: this.records.steps.get(id) }
    })
  }
}
