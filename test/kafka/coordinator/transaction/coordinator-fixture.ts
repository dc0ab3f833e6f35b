/**
 * A transaction coordinator with state logs in memory and the transactional id `copier`. Topics missing from its image
 * count as deleted, so their markers are skipped. Topic `waits` has no leader, so its markers wait.
 */
import type { BuggifySite } from '../../../../src/config/buggify.ts'
import { DEFAULT_SERVER_CONFIG } from '../../../../src/config/cluster.ts'
import type { DefectId } from '../../../../src/catalogue/defects.ts'
import type { KnownIssueId } from '../../../../src/catalogue/known-issues/known-issues.ts'
import { MetadataImage } from '../../../../src/kafka/metadata/metadata-image.ts'
import type { ProducerSender } from '../../../../src/kafka/coordinator/late-requests.ts'
import { TransactionCoordinator } from '../../../../src/kafka/coordinator/transaction/transaction-coordinator.ts'
import type {
  Ended,
  ProducerIdAndEpoch,
} from '../../../../src/kafka/coordinator/transaction/transaction-coordinator.ts'
import type { TransactionFields } from '../../../../src/kafka/coordinator/transaction/transaction-metadata.ts'
import { partitionName } from '../../../../src/base/names/partition-name.ts'
import type { Task } from '../../../../src/base/task.ts'
import type { Connection, Frame, Network } from '../../../../src/simulator/api/network.ts'
import { errorName } from '../../../../src/kafka/protocol/errors.ts'
import { metadataRecord } from '../../../../src/kafka/protocol/metadata-records.ts'
import { FakeEnv } from '../../storage/fake-env.ts'
import { MemoryStateLogs } from '../memory-state-logs.ts'

export const ID = 'copier'
export const PARTITION = 0
/** A topic without a leader for its partition. */
const LEADERLESS = { waits: 'AAAAAAAAAAAAAAAAAAAACQ' } as const

/** Topics with leaders; their brokers respond when the test decides. */
const LED = [
  [9, 'led-by-9', 'AAAAAAAAAAAAAAAAAAAACw'],
  [10, 'led-by-10', 'AAAAAAAAAAAAAAAAAAAADA'],
] as const

/** A network in which the test decides when connections open and responses arrive. */
class FakeNetwork implements Network {
  private readonly sent: { readonly connection: Connection; readonly frame: Frame }[] = []
  private readonly made: Connection[] = []

  listen = () => () => {}
  resolves = () => true

  connect(host: string): Connection {
    const connection: Connection = {
      id: 1,
      peer: host,
      isOpen: true,
      onOpen: undefined,
      onFrame: undefined,
      onClose: undefined,
      close: () => {},
      send: frame => void this.sent.push({ connection, frame }),
    }
    this.made.push(connection)
    return connection
  }

  /** Opens all requested connections. */
  open(): void {
    for (const connection of this.made.splice(0)) connection.onOpen?.()
  }

  /** Responds to all WriteTxnMarkers requests sent so far, and returns their number. */
  acceptMarkers(): number {
    const requests = this.sent.splice(0)
    for (const { connection, frame } of requests) {
      const { markers } = frame.body as {
        markers: { producerId: number; topics: { name: string; partitionIndexes: number[] }[] }[]
      }
      const body = {
        markers: markers.map(({ producerId, topics }) => ({
          producerId,
          topics: topics.map(({ name, partitionIndexes }) => ({
            name,
            partitions: partitionIndexes.map(partitionIndex => ({ partitionIndex, errorCode: 0 })),
          })),
        })),
      }
      connection.onFrame?.({ ...frame, isResponse: true, clientId: null, body })
    }
    return requests.length
  }
}

/** A response that has arrived or is still awaited. */
export interface Pending<T> {
  answer: T | undefined
}

export class CoordinatorFixture {
  readonly env: FakeEnv
  readonly logs: MemoryStateLogs
  coordinator: TransactionCoordinator
  readonly network = new FakeNetwork()
  private readonly version: number
  private readonly image = new MetadataImage()
  private nextId = 100
  /** True: no producer ids are available. */
  isOutOfIds = false

  constructor(
    version: 1 | 2,
    o: {
      defects?: readonly DefectId[]
      fixes?: readonly KnownIssueId[]
      buggify?: readonly BuggifySite[]
      interleaves?: boolean
    } = {},
  ) {
    this.env = new FakeEnv(undefined, {
      defects: new Set(o.defects),
      fixes: new Set(o.fixes),
      ...(o.buggify === undefined ? {} : { buggify: new Set(o.buggify) }),
    })
    this.logs = new MemoryStateLogs()
    Object.assign(this.env, { network: this.network })
    // Other tasks run at every pause point.
    if (o.interleaves === true) this.env.pause = () => this.env.disk.delay()
    this.version = version
    this.restoreTopic()
    for (const [brokerId, name, topicId] of LED) {
      this.image.brokers.set(brokerId, {
        brokerId,
        brokerEpoch: 1,
        incarnationId: 'i',
        host: `broker-${brokerId}`,
        port: 9092,
        rack: null,
        fenced: false,
        inControlledShutdown: false,
        logDirs: [],
        cordonedLogDirs: null,
        features: [],
      })
      this.image.apply(metadataRecord('TopicRecord', { name, topicId }))
      this.image.apply(
        metadataRecord('PartitionRecord', {
          partitionId: 0,
          topicId,
          replicas: [brokerId],
          isr: [brokerId],
          leader: brokerId,
          leaderEpoch: 0,
          partitionEpoch: 0,
        }),
      )
    }
    this.coordinator = this.create()
    this.elect()
  }

  private create(): TransactionCoordinator {
    return new TransactionCoordinator(this.env, {
      server: {
        ...DEFAULT_SERVER_CONFIG,
        transactionStateLogNumPartitions: 1,
        transactionAbortTimedOutTransactionCleanupIntervalMs: 1_000,
      },
      image: this.image,
      stateLogs: this.logs,
      transactionVersion: () => this.version,
      nextProducerId: () => (this.isOutOfIds ? undefined : this.nextId++),
    })
  }

  /** This broker becomes leader of the state partition and loads it. */
  elect(): void {
    this.coordinator.onElection(PARTITION, this.logs.log(PARTITION).leaderEpoch)
    this.env.settle()
  }

  /** Leadership moves away and back: uncommitted records are lost. */
  failOver(): void {
    this.logs.loseLeadership(PARTITION)
    this.coordinator.onResignation(PARTITION, undefined)
    this.env.settle()
    this.logs.lead(PARTITION)
    this.elect()
  }

  /** Deletes the topics without leaders, so that their markers are skipped. */
  deleteTopic(): void {
    for (const topicId of Object.values(LEADERLESS)) this.image.apply(metadataRecord('RemoveTopicRecord', { topicId }))
  }

  restoreTopic(): void {
    for (const [name, topicId] of Object.entries(LEADERLESS)) {
      this.image.apply(metadataRecord('TopicRecord', { name, topicId }))
      this.image.apply(
        metadataRecord('PartitionRecord', {
          partitionId: 0,
          topicId,
          replicas: [1],
          isr: [1],
          leader: 1,
          leaderEpoch: 0,
          partitionEpoch: 0,
        }),
      )
    }
  }

  /** Completes all waiting markers. */
  writeMarkers(): void {
    this.deleteTopic()
    this.env.advance(50)
    this.restoreTopic()
  }

  /** Runs InitProducerId up to its first wait, without running other tasks. */
  peek(): Pending<Ended> {
    const task = this.coordinator.initProducerId(ID, 5_000, undefined)
    const step = task.next()
    return { answer: step.done === true ? step.value : undefined }
  }

  /** Runs `then` during a first transaction; its marker cannot be written yet. */
  withOngoing<T>(then: (f: this) => T): T {
    this.add(this.ready(), 'waits')
    return then(this)
  }

  get fields(): TransactionFields | undefined {
    const found = this.coordinator.states.lookUp(ID)
    return typeof found === 'object' ? found.metadata.fields : undefined
  }

  init(expected?: ProducerIdAndEpoch, timeoutMs = 5_000, sender?: ProducerSender): Pending<Ended> {
    return this.ask(this.coordinator.initProducerId(ID, timeoutMs, expected, sender))
  }

  add(producer: ProducerIdAndEpoch, topic = 'orders', sender?: ProducerSender): Pending<string> {
    const partitions = new Map([[partitionName(topic, 0), { topic, partition: 0 }]])
    const coordinator = this.coordinator
    const version = this.version === 2 ? 2 : 0
    return this.ask(
      (function* (): Task<string> {
        return errorName(yield* coordinator.addPartitions(ID, producer, partitions, version, sender))
      })(),
    )
  }

  verify(producer: ProducerIdAndEpoch, topic = 'orders'): string {
    const name = partitionName(topic, 0)
    return errorName(
      this.coordinator.verifyPartitions(ID, producer, new Map([[name, { topic, partition: 0 }]])).get(name)!,
    )
  }

  end(producer: ProducerIdAndEpoch, commit: boolean): Pending<Ended> {
    return this.ask(
      this.coordinator.endTransaction(ID, {
        ...producer,
        commit,
        isFromClient: true,
        clientVersion: this.version === 2 ? 2 : 0,
      }),
    )
  }

  /** Initializes the producer. Throws when that fails or must wait. */
  ready(expected?: ProducerIdAndEpoch): Ended {
    const { answer } = this.init(expected)
    if (answer === undefined || answer.errorCode !== 0) throw new Error(`InitProducerId: ${JSON.stringify(answer)}`)
    return answer
  }

  private ask<T>(task: Task<T>): Pending<T> {
    const pending: Pending<T> = { answer: undefined }
    this.env.spawn(
      'ask',
      (function* (): Task<void> {
        pending.answer = yield* task
      })(),
    )
    this.env.settle()
    return pending
  }
}

export function nameOf({ answer }: Pending<Ended>): string {
  return answer === undefined ? 'nothing yet' : errorName(answer.errorCode)
}
