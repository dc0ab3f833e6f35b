/**
 * Patches a few npm packages in a service while `trial init` probes it with test records. The patches capture the
 * message handlers from Kafka clients, so that the probe can call them directly. Other patches report validation errors
 * that Zod, class-validator or the pipes of NestJS would hide.
 */
import { isUserPath } from '../../../workloads/user/scripts/user-place.ts'
import type { RewriterOf } from '../../service/hosting/probe.ts'
import { type Foreign, ofClassValidator } from './complaints.ts'
import { instrument, WATCHER } from './instrument.ts'
import { takeOverRecords } from './rdkafka-consumers.ts'
import type { Watcher } from './watcher.ts'

/** The global by which rewritten packages find `Libraries`. */
export const LIBRARIES = '$trialLibraries'

export interface ProbedRecord {
  readonly topic: string
  readonly offset: number
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer
  readonly headers: Readonly<Record<string, Buffer>>
}

export interface Handler {
  readonly topics: readonly (string | RegExp)[]
  handle(record: ProbedRecord, watcher: Watcher): unknown
}

const SET_EXIT = `${LIBRARIES}.exit = () => process.exit(1)`

const REWRITES: readonly (readonly [RegExp, (source: string) => string])[] = [
  // Zod 3 does not say which pattern a string failed to match.
  [
    /\/zod\w*\/(?:lib|v3|dist\/\w+\/v3)\/(?:types\.c?js|index\.mjs)$/,
    source => source.replace('validation: "regex",', '$& pattern: String(check.regex),'),
  ],
  [
    /\/@nestjs\/common\/pipes\/parse-\w+\.pipe\.js$/,
    source => source.replace(/throw (?=this\.exceptionFactory\()/g, `$&${LIBRARIES}.pipe(this, arguments[0]), `),
  ],
  [/\/kafkajs\/src\/index\.js$/, source => `${source}\n;${LIBRARIES}.kafkajs(module.exports);${SET_EXIT}`],
  [
    /\/@confluentinc\/kafka-javascript\/lib\/kafkajs\/_kafka\.js$/,
    source => `${source}\n;${LIBRARIES}.kafkajs(module.exports.Kafka);${SET_EXIT}`,
  ],
  [
    /\/(?:@confluentinc\/kafka-javascript|node-rdkafka)\/lib\/kafka-consumer\.js$/,
    source => `${source}\n;${LIBRARIES}.rdkafka(module.exports);${SET_EXIT}`,
  ],
  [
    /\/@platformatic\/kafka\/dist\/clients\/consumer\/messages-stream\.js$/,
    source =>
      source.replace(
        /this\.#keyDeserializer =/,
        found => `${LIBRARIES}.platformatic(this, options);${SET_EXIT};${found}`,
      ),
  ],
  [
    /\/class-validator\/cjs\/validation\/ValidationExecutor\.js$/,
    source => `${source}\n;${LIBRARIES}.classValidator(exports.ValidationExecutor)`,
  ],
]

export const rewriterOf: RewriterOf = file =>
  isUserPath(file) && !/[\\/]generated[\\/]/.test(file)
    ? source => instrument(file, source)
    : REWRITES.find(([pattern]) => pattern.test(file.replaceAll('\\', '/')))?.[1]

const nothing = async (): Promise<void> => {}

/** Holds the message handlers captured from one process of the service. */
export class Libraries {
  /** Ends the process of the service. A patched Kafka client sets this function. */
  exit = (): void => {}
  private readonly handlers: Handler[] = []
  /** Confluent's KafkaJS-style consumer has one with the callback API inside, which must get no records. */
  private readonly styles = new Set<'kafkajs'>()

  add(handler: Handler): void {
    this.handlers.push(handler)
  }

  handlersOf(topic: string): readonly Handler[] {
    return this.handlers.filter(({ topics }) => topics.some(one => one === topic || (one as RegExp).test?.(topic)))
  }

  kafkajs({ prototype }: Foreign): void {
    const { handlers, styles } = this
    const { consumer: make } = prototype
    prototype.consumer = function (...given: readonly unknown[]) {
      styles.add('kafkajs')
      const consumer = make.apply(this, given)
      const { subscribe, run } = consumer
      const topics: (string | RegExp)[] = []
      return Object.assign(consumer, {
        // The offsets of the probe's records do not exist on the broker, so commits and seeks are ignored.
        commitOffsets: nothing,
        seek() {},
        subscribe(options: Foreign) {
          topics.push(...(options.topics ?? [options.topic]))
          return subscribe.call(consumer, options)
        },
        async run(options: Foreign = {}) {
          // Only replies from the broker get through, since a handler may send a request and wait for the reply.
          const eachMessage = async (given: Foreign): Promise<unknown> =>
            given.message.headers?.kafka_correlationId && options.eachMessage?.(given)
          await run.call(consumer, { eachMessage })
          handlers.push({ topics, handle: (record, watcher) => giveToKafkajs(options, record, watcher) })
        },
      })
    }
  }

  rdkafka({ prototype }: Foreign): void {
    const { handlers, styles } = this
    const { subscribe } = prototype
    prototype.subscribe = function (topics: Handler['topics']) {
      if (!styles.has('kafkajs')) handlers.push({ topics, handle: (this.$probe ??= takeOverRecords(this._client)) })
      return subscribe.call(this, topics)
    }
  }

  platformatic(stream: Foreign, { topics, deserializers = {} }: Foreign): void {
    const push = stream.push.bind(stream)
    stream.push = (message: unknown) => message !== null || push(null)
    const decoded = (part: string, bytes: Buffer | null, ...more: readonly unknown[]): unknown =>
      deserializers[part] === undefined ? bytes : deserializers[part](bytes ?? undefined, ...more)
    const handle = (record: ProbedRecord, watcher: Watcher): void => {
      const headers = new Map(
        Object.entries(record.headers).map(([name, bytes]) => [
          decoded('headerKey', Buffer.from(name)),
          decoded('headerValue', bytes),
        ]),
      )
      watcher.alias(headers, 'headers')
      push({
        topic: record.topic,
        partition: 0,
        offset: BigInt(record.offset),
        timestamp: BigInt(record.timestamp),
        key: decoded('key', record.key, headers),
        value: decoded('value', record.value, headers),
        headers,
        metadata: {},
        commit: async (done?: (error: null) => void) => done?.(null),
      })
    }
    this.handlers.push({ topics, handle })
  }

  /** Is called when a pipe of NestJS, such as `ParseIntPipe`, has rejected this value. */
  pipe({ constructor, enumType = {} }: Foreign, value: unknown): void {
    const watcher = Reflect.get(globalThis, WATCHER) as Watcher
    const type = /^Parse(\w+)Pipe$/.exec(constructor.name)?.[1]
    for (const path of watcher.pathsOf(value)) watcher.demands.push({ path, type, options: Object.values(enumType) })
  }

  classValidator({ prototype }: Foreign): void {
    const { execute, stripEmptyErrors: strip } = prototype
    prototype.execute = function (object: unknown, schema: unknown, errors: unknown) {
      this.outermost ??= { object, errors }
      return execute.call(this, object, schema, errors)
    }
    prototype.stripEmptyErrors = function (errors: unknown) {
      const left = strip.call(this, errors)
      if (errors !== this.outermost?.errors) return left
      const watcher = Reflect.get(globalThis, WATCHER) as Watcher
      const rulesOf = ({ constructor }: object) => this.metadataStorage.getTargetValidationMetadatas(constructor)
      watcher.demands.push(...watcher.located(ofClassValidator(left, '', rulesOf), this.outermost.object))
      return left
    }
  }
}

function giveToKafkajs({ eachMessage, eachBatch }: Foreign, record: ProbedRecord, watcher: Watcher): unknown {
  const { topic, key, value } = record
  const offset = String(record.offset)
  const timestamp = String(record.timestamp)
  const headers = watcher.watched({ ...record.headers }, 'headers')
  const message = { magicByte: 2, attributes: 0, timestamp, offset, key, value, headers, isControlRecord: false }
  const common = { heartbeat: nothing, pause: () => () => {} }
  if (eachMessage) return eachMessage({ topic, partition: 0, message, ...common })
  return eachBatch?.({
    ...common,
    batch: {
      topic,
      partition: 0,
      highWatermark: String(record.offset + 1),
      messages: [message],
      isEmpty: () => false,
      firstOffset: () => offset,
      lastOffset: () => offset,
      offsetLag: () => '0',
      offsetLagLow: () => '0',
    },
    resolveOffset() {},
    commitOffsetsIfNecessary: nothing,
    uncommittedOffsets: () => ({ topics: [] }),
    isRunning: () => true,
    isStale: () => false,
  })
}
