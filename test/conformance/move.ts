/**
 * A move is one kind of request that a client can make in a conversation. A theme is a set of moves that belong
 * together.
 */
import type { MetadataMode } from '../../src/config/cluster.ts'
import { ApiKey, type ApiName, type KeyOf, type RequestOf, type ResponseOf } from '../../src/kafka/protocol/api-keys.ts'
import type { Draft } from '../../src/kafka/protocol/codec.ts'
import type { Cluster } from './cluster.ts'
import type { Dice } from './dice.ts'
import type { Memory } from './memory.ts'

/** What a move draws its request from. */
export interface Turn {
  readonly dice: Dice
  readonly memory: Memory
  readonly client: number
  readonly version: number
}

export interface Asking<Request = object, Response = never> {
  readonly body: Draft<Request>
  /** Default: the coordinator, which also leads partition 0 of each topic. */
  readonly broker?: number
  /** Lets the client learn from the response. */
  readonly learn?: (response: Response) => void
  /** The response may wait for other clients, or never come. The conversation goes on meanwhile. */
  readonly mayWait?: boolean
  /** The request is repeated while the response says this: the cluster is at work. */
  readonly isBusy?: (response: Response) => boolean
  /** What must settle before the next request: metadata, groups, work in the background, or replicas and ISRs. */
  readonly settles?: 'metadata' | 'groups' | 'background' | 'replicas'
}

export interface Move {
  readonly apiKey: number
  /** How often it is drawn, relative to the other moves of its theme. */
  readonly weight: number
  /** Least and greatest version; default: all. */
  readonly versions: readonly [number, number] | undefined
  readonly draw: (turn: Turn) => Asking
}

export function move<Api extends ApiName>(
  name: Api,
  weight: number,
  draw: (turn: Turn) => Asking<RequestOf<KeyOf<Api>>, ResponseOf<KeyOf<Api>>>,
  versions?: readonly [number, number],
): Move {
  return { apiKey: ApiKey[name], weight, versions, draw: draw as unknown as Move['draw'] }
}

export interface Theme {
  readonly name: string
  /** Default: `kraft`. */
  readonly metadata?: MetadataMode
  /** Lets the clients learn what no single response tells. */
  readonly prepare?: (cluster: Cluster, memory: Memory) => Promise<void>
  /** Every conversation begins with these moves, by client 0. */
  readonly opening: readonly Move[]
  readonly moves: readonly Move[]
  /** Moves that random choice hardly ever puts in this order. Half of the conversations end with them, by client 0. */
  readonly ending?: readonly Move[]
  /** Whether a broker may restart in it. */
  readonly survivesRestart: boolean
  /** Its conversations are held with a lone controller, not with the three brokers. */
  readonly isForController?: true
}
