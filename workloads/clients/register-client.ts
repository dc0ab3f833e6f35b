/**
 * A client of the register workloads. It carries out one operation at a time, and records it as Jepsen does:
 *
 *   write  value             ok when Kafka has acknowledged the command, or the view has applied it
 *   cas    [expected, value] ok or fail when the view has applied the command
 *   read   null              ok with the value of the view: at once, or when the view has applied a command `read`
 *
 * A command that may be in the log can take effect at any later time, so its outcome is `info`.
 */
import { Future, type Task } from '../../src/base/task.ts'
import { msToUs } from '../../src/base/time.ts'
import { decodeUtf8 } from '../../src/base/text/utf8.ts'
import { DEFAULT_CONSUMER_CONFIG, DEFAULT_PRODUCER_CONFIG } from '../../src/config/client.ts'
import type { PlanOperation } from '../../src/config/workload.ts'
import type { Json } from '../../src/history/operation.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import { Consumer } from '../../src/kafka/client/consumer.ts'
import type { ClientContext } from '../contract.ts'
import { waitUntil } from './client-script.ts'
import { RecordedPolls } from './recorded-polls.ts'
import { RecordedProducer } from './recorded-producer.ts'
import { type NameOf, type PayloadOf, plainPayload, valueOf } from './records.ts'

export type RegisterReads = 'local' | 'log'

type RegisterOperation = Extract<PlanOperation, { readonly f: 'read' | 'write' | 'cas' }>
/** The value of a record, as JSON. */
type Command =
  | { readonly f: 'read' }
  | { readonly f: 'write'; readonly value: number }
  | { readonly f: 'cas'; readonly expected: number | null; readonly value: number }
type Outcome =
  | { readonly type: 'ok'; readonly value: Json }
  | { readonly type: 'fail' | 'info'; readonly error: string }

const POLL_MS = 100
const MISMATCH = 'the register has another value'

export const isOfRegister = (operation: PlanOperation): operation is RegisterOperation =>
  operation.f === 'read' || operation.f === 'write' || operation.f === 'cas'

export const argumentOf = (command: Command): Json =>
  command.f === 'cas' ? [command.expected, command.value] : command.f === 'write' ? command.value : null

/** Other clients of a plan may send plain records to the same topic. */
export function commandPayload(operations: readonly PlanOperation[]): PayloadOf {
  const commands = new Map(operations.filter(isOfRegister).map(operation => [operation.id, operation]))
  return (id, key, size) =>
    commands.has(id) ? JSON.stringify(commands.get(id), ['f', 'expected', 'value']) : plainPayload(id, key, size)
}

/** The register after the commands that one client has read so far. */
class View {
  value: number | null = null
  private readonly outcomes = new Map<number, Future<Outcome>>()
  private readonly applied = new Set<number>()

  /** Completes when the command with this id is applied. */
  outcomeOf(id: number): Future<Outcome> {
    if (!this.outcomes.has(id)) this.outcomes.set(id, new Future())
    return this.outcomes.get(id)!
  }

  apply(id: number, command: Command): void {
    // A producer without idempotence may write a command twice. Only its first copy counts.
    if (this.applied.has(id)) return
    this.applied.add(id)
    this.outcomeOf(id).complete(this.execute(command))
  }

  private execute(command: Command): Outcome {
    if (command.f === 'read') return { type: 'ok', value: this.value }
    if (command.f === 'cas' && command.expected !== this.value) return { type: 'fail', error: MISMATCH }
    this.value = command.value
    return { type: 'ok', value: argumentOf(command) }
  }
}

export function* runRegisterClient(context: ClientContext, reads: RegisterReads): Task<void> {
  const { env, spec, recorder, stop, allOperations, recreated } = context
  const topic = allOperations.find(isOfRegister)?.topic
  if (spec.kind !== 'app' || topic === undefined) return
  const begin = env.now()
  const payload = commandPayload(allOperations)
  const config = { ...DEFAULT_PRODUCER_CONFIG, clientId: spec.host, ...spec.config, ...spec.producer }
  const producer = new RecordedProducer({ ...context, spec: { host: spec.host, kind: 'producer', config } }, payload)
  const consumer = new Consumer(env, {
    ...DEFAULT_CONSUMER_CONFIG,
    ...spec.config,
    ...spec.consumer,
    clientId: `${spec.host}-view`,
  })
  const view = new View()
  const nameOf: NameOf = record => valueOf(record, payload)
  const onRecord = (record: ConsumerRecord): void => {
    const id = nameOf(record)
    const text = decodeUtf8(record.value ?? new Uint8Array())
    if (typeof id === 'number' && text.startsWith('{')) view.apply(id, JSON.parse(text) as Command)
  }
  let isDone = false
  const followed = new Future<void>()
  function* follow(): Task<void> {
    const polls = new RecordedPolls(consumer, { env, recorder, recreated, nameOf, onRecord })
    while (!isDone) yield* polls.poll(POLL_MS)
    consumer.close()
    followed.complete()
  }

  function* throughLog(operation: RegisterOperation): Task<Outcome> {
    const sent = yield* producer.append({ ...operation, f: 'send', partition: 0, key: null, size: 0 }).wait()
    if (!sent.ok) return { type: sent.definite ? 'fail' : 'info', error: sent.error }
    // With acks=0 a send has no offset, and only the view can tell that the command is in the log.
    if (operation.f === 'write' && sent.offset >= 0) return { type: 'ok', value: operation.value }
    const outcome = view.outcomeOf(operation.id)
    const timer = env.timer(msToUs(config.deliveryTimeoutMs), () =>
      outcome.complete({ type: 'info', error: 'TIMEOUT' }),
    )
    const result = yield* outcome.wait()
    timer.cancel()
    return result
  }

  // The view of a restarted client is empty, so every process reads from the beginning.
  recorder.invoke('assign', { [`${topic}-0`]: 'earliest' }).ok(null)
  consumer.assign([{ topic, partition: 0 }])
  consumer.seekToBeginning(topic, 0)
  env.spawn('view', follow())
  for (const operation of context.operations.filter(isOfRegister)) {
    yield* waitUntil(env, begin, operation.at)
    const isHealed = stop.isSettled
    const invoked = recorder.invoke(operation.f, argumentOf(operation))
    const outcome: Outcome =
      operation.f === 'read' && reads === 'local' ? { type: 'ok', value: view.value } : yield* throughLog(operation)
    if (outcome.type === 'ok') invoked.ok(outcome.value)
    else invoked[operation.f === 'read' ? 'fail' : outcome.type](outcome.error)
    // Operations that faults have held up still run, unless the cluster does not recover.
    if (isHealed && outcome.type !== 'ok' && outcome.error !== MISMATCH) break
  }
  isDone = true
  yield* followed.wait()
  yield* producer.close()
}
