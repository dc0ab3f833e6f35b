/**
 * Detects when a `send()` of kafkajs resolves although some of its records were never acknowledged, or has records
 * acknowledged twice. On the wire these look like an error that the service swallowed and like a second `send()`, so
 * only the library can show the difference. Nor does the wire show when a `send()` is called, or throws. Hooks are
 * patched into its source, because wrapping its promise would change stack traces and the order of promise jobs.
 */
import { withSlashes } from '../../../../base/files/native-path.ts'
import { partitionName } from '../../../../base/names/partition-name.ts'
import { shortened } from '../../../../base/text/shortened.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import { possibleIdsOf } from '../../../side-effects.ts'
import type { Packages } from './module-packages.ts'

/** The name of the virtual module that exports the `KafkajsSends` of a process. */
export const SENDS_MODULE = 'kafka-trial:sends'

const FILE = /\/node_modules\/kafkajs\/src\/producer\/sendMessages\.js$/
const REQUESTS = 'const topicData = createTopicData(topicDataForBroker)'
const ACKNOWLEDGED = 'responsePerBroker.set(broker, formattedResponse)'
const RESOLVES = 'await Promise.all(requests)'
const PARAMETER = 'topicMessages }) =>'
const CALLER = /\/node_modules\/kafkajs\/src\/producer\/messageProducer\.js$/
const CALL = /return await sendMessages\(\{[^{}]*topicMessages: (\w+),?\s*\}\)/
const LONGEST_ERROR = 200

/** Patches kafkajs's producer. A version that lacks the expected lines is left unchanged. */
export function withObservedSends(file: string, source: string, packages: Packages): string {
  const sends = `require('${SENDS_MODULE}')`
  if (CALLER.test(withSlashes(file)))
    return source.replace(
      CALL,
      `${sends}.called($1); try { $& } catch (error) { ${sends}.threw($1, error); throw error }`,
    )
  if (
    !FILE.test(withSlashes(file)) ||
    ![REQUESTS, ACKNOWLEDGED, RESOLVES, PARAMETER].every(text => source.includes(text))
  )
    return source
  const version = JSON.stringify(packages.of(file)?.['version'])
  return source
    .replace(REQUESTS, line => `${line};${sends}.requests(topicMessages, topicData)`)
    .replace(
      ACKNOWLEDGED,
      line => `${line};${sends}.acknowledged(topicMessages, topicData, formattedResponse, ${version})`,
    )
    .replace(RESOLVES, line => `${line};${sends}.resolves(topicMessages, ${version})`)
}

interface Message {
  readonly key?: unknown
  readonly value?: unknown
  readonly headers?: object | null
}

interface Messages {
  readonly messages: readonly Message[]
}

/** kafkajs creates this array once per call and keeps it across retries, so it identifies the call. */
type Send = readonly (Messages & { readonly topic: string })[]
type Batch = Messages & { readonly partition: number }
type Request = readonly { readonly topic: string; readonly partitions: readonly Batch[] }[]
type Response = readonly { readonly topicName: string; readonly partition: number; readonly baseOffset: string }[]

export class KafkajsSends {
  private readonly env: Env
  private readonly attempts = new WeakMap<Send, readonly Request[]>()
  private readonly successes = new WeakMap<Request, Response>()

  constructor(env: Env) {
    this.env = env
  }

  called(send: Send): void {
    if (this.env.isTraced) this.env.observe({ kind: 'client-send-called', topics: send.map(({ topic }) => topic) })
  }

  requests(send: Send, request: Request): void {
    if (!this.env.isTraced) return
    const earlier = this.attempts.get(send) ?? []
    const isRetry = request.some(({ topic }) => {
      const sent = messagesIn(earlier, topic)
      return [...messagesIn([request], topic)].some(message => sent.has(message))
    })
    if (isRetry) this.env.observe({ kind: 'service-retries-send', software: 'kafkajs' })
    this.attempts.set(send, [...earlier, request])
  }

  acknowledged(send: Send, request: Request, response: Response, version: string): void {
    if (!this.env.isTraced) return
    const earlier = (this.attempts.get(send) ?? []).flatMap(one => storedBy(one, this.successes.get(one) ?? []))
    this.successes.set(request, response)
    for (const { topic, partition, offset, messages } of storedBy(request, response)) {
      const first = earlier.find(
        one => one.topic === topic && one.partition === partition && one.messages[0] === messages[0],
      )
      // A broker that has recognized the retry responds with the same offset.
      if (first === undefined || first.offset === offset) continue
      const offsets = [first.offset, offset].sort((a, b) => a - b)
      this.env.observe({ kind: 'service-records-resent', software: `kafkajs ${version}`, topic, partition, offsets })
    }
  }

  threw(send: Send, error: Partial<Error> | undefined): void {
    const topics = this.attempts.get(send)?.flat()
    if (topics === undefined) return
    const names = topics.flatMap(one => one.partitions.map(({ partition }) => partitionName(one.topic, partition)))
    const text = shortened(`${error?.name}: ${error?.message}`, LONGEST_ERROR)
    this.env.observe({ kind: 'service-send-threw', partitions: [...new Set(names)], error: text })
  }

  resolves(send: Send, version: string): void {
    const attempts = this.attempts.get(send) ?? []
    const successes = attempts.filter(one => this.successes.has(one))
    if (successes.length === attempts.length) return
    for (const { topic, messages } of send) {
      const sent = messagesIn(attempts, topic)
      const stored = messagesIn(successes, topic)
      // If the service adds to its array or empties it during the call, the loss is its own mistake.
      const dropped = messages.filter(message => sent.has(message) && !stored.has(message))
      if (dropped.length === 0) continue
      const ids = [...new Set(dropped.flatMap(idsOf))]
      const software = `kafkajs ${version}`
      this.env.observe({ kind: 'service-records-dropped', software, topic, records: dropped.length, ids })
    }
  }
}

/** The acknowledged batches of a request, each with the offset of its first record. */
const storedBy = (request: Request, response: Response) =>
  response.flatMap(({ topicName: topic, partition, baseOffset }) =>
    (request.find(one => one.topic === topic)?.partitions ?? [])
      .filter(batch => Number(batch.partition) === partition)
      .map(({ messages }) => ({ topic, partition, offset: Number(baseOffset), messages })),
  )

function messagesIn(requests: readonly Request[], topic: string): ReadonlySet<Message> {
  const partitions = requests.flat().flatMap(one => (one.topic === topic ? one.partitions : []))
  return new Set(partitions.flatMap(({ messages }) => messages))
}

const bytesOf = (part: unknown): Uint8Array | null =>
  part instanceof Uint8Array ? part : typeof part === 'string' ? Buffer.from(part) : null

const idsOf = ({ key, value, headers }: Message): number[] =>
  [key, value, ...Object.values(headers ?? {}).flat()].flatMap(part => [
    ...possibleIdsOf({ key: null, value: bytesOf(part), headers: [] }),
  ])
