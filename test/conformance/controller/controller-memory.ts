/** What a conversation knows of the lone controller. Like a broker, it learns this from the metadata log. */
import { MetadataImage } from '../../../src/kafka/metadata/metadata-image.ts'
import type { ApiName, KeyOf, RequestOf, ResponseOf } from '../../../src/kafka/protocol/api-keys.ts'
import type { Address } from '../../../src/kafka/wire/addresses.ts'
import { Memory } from '../memory.ts'
import { type Asking, type Move, move, type Turn } from '../move.ts'

/** The counters of a controller, which go on from one conversation to the next. */
export interface Position {
  /** The end of the metadata log. */
  offset: number
  /** Of the quorum. */
  epoch: number
  nextProducerId: number
}

/** Far above all other numbers in messages. */
const FIRST_BROKER_ID = 100_000_000
export const BROKER_IDS = 16

export class ControllerMemory extends Memory {
  /** Where the conversation began. */
  readonly origin: Readonly<Position>
  readonly now: Readonly<Position>
  /** Of the controller itself. Imitated brokers and voters name it as theirs, so that no other port is ever reached. */
  readonly address: Address
  /**
   * The conversation has `BROKER_IDS` ids from here on. An earlier id may be unusable: after a ClearElrRecord Kafka
   * still counts a broker as eligible, and once the topic is deleted, every registration of the broker fails.
   */
  readonly firstBrokerId: number
  /** Has only what this conversation has written. */
  readonly image = new MetadataImage()
  snapshotId = { endOffset: 0, epoch: 0 }

  constructor(now: Position, address: Address) {
    super('q00000_')
    this.origin = { ...now }
    this.now = now
    this.firstBrokerId = FIRST_BROKER_ID + BROKER_IDS * now.offset
    this.address = address
  }
}

export interface ControllerTurn extends Turn {
  readonly memory: ControllerMemory
}

export interface ControllerAsking<Request = object, Response = never> extends Asking<Request, Response> {
  /** For an envelope: the request in it. */
  readonly inner?: { readonly apiKey: number; readonly apiVersion: number; readonly body: object }
}

export const controllerMove = move as <Api extends ApiName>(
  name: Api,
  weight: number,
  draw: (turn: ControllerTurn) => ControllerAsking<RequestOf<KeyOf<Api>>, ResponseOf<KeyOf<Api>>>,
  versions?: readonly [number, number],
) => Move

/** The same move, drawn more or less often. */
export const weighted = (weight: number, one: Move): Move => ({ ...one, weight })
