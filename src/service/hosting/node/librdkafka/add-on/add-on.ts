/**
 * Takes the place of the native add-on of `@confluentinc/kafka-javascript` and of node-rdkafka. It has no rule of Kafka:
 * it converts arguments and results, and makes each call on the kind of thread on which the add-on makes it.
 */
import { AS_COMMAND, type Host } from '../machine/host.ts'
import { type Program, startMachine } from '../machine/machine.ts'
import { lazy } from '../../builtins/parts.ts'
import { AdminClient } from './admin.ts'
import { callbacksOf } from './callbacks.ts'
import { KafkaConsumer } from './consumer.ts'
import { errorText } from './errors.ts'
import type { Library } from './library.ts'
import { NO_PARTITION, OFFSET_INVALID } from './partitions.ts'
import { Producer } from './producer.ts'
import { ThreadPool } from './thread-pool.ts'

export interface AddOnSource {
  readonly isConfluent: boolean
  readonly librdkafkaVersion: string
  /** The methods of the native add-on. A later release may have some that are unknown here. */
  readonly methods: readonly string[]
  /** Is called at the first use, because many programs import a client that a trial never uses. */
  program(): Program
}

const CONSTANTS = {
  PARTITION_UA: NO_PARTITION,
  OFFSET_BEGINNING: -2,
  OFFSET_END: -1,
  OFFSET_STORED: -1000,
  OFFSET_INVALID,
}
/** Those of the native library. The module accepts their settings; see settings.ts. */
const FEATURES =
  'gzip,snappy,ssl,sasl,regex,lz4,sasl_gssapi,sasl_plain,sasl_scram,plugins,zstd,sasl_oauthbearer,http,oidc'

export function addOnOf({ program, isConfluent, librdkafkaVersion, methods }: AddOnSource, host: Host): object {
  const library = lazy((): Library => {
    const machine = startMachine(program(), host, callbacksOf(library), (client, request) =>
      library().clients[client - 1]?.causes.of(request),
    )
    return { ...machine, isConfluent, pool: new ThreadPool(host, machine.threads), clients: [] }
  })
  const classes = {
    Producer: class extends Producer {
      constructor(settings: unknown, topicSettings: unknown) {
        super(library(), settings, topicSettings)
      }
    },
    KafkaConsumer: class extends KafkaConsumer {
      constructor(settings: unknown, topicSettings: unknown) {
        super(library(), settings, topicSettings)
      }
    },
    AdminClient: class extends AdminClient {
      constructor(settings: unknown, _topicSettings: unknown, existing: unknown) {
        super(library(), settings, existing)
      }
    },
  }
  const prototypes = Object.values(classes).map(({ prototype }) => prototype)
  for (const method of methods.filter(name => !prototypes.some(prototype => name in prototype)))
    for (const prototype of prototypes)
      Reflect.set(prototype, method, () => host.refuse(`\`${method}\` of the client's native add-on`, AS_COMMAND))
  return {
    ...classes,
    topic: Object.fromEntries(Object.entries(CONSTANTS).map(([name, value]) => [`RdKafka::Topic::${name}`, value])),
    err2str: (code: unknown) => errorText(library(), Number(code) | 0),
    features: () => FEATURES,
    librdkafkaVersion,
  }
}
