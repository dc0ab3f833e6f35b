/** Declares what the clients of one process share. */
import type { Machine } from '../machine/machine.ts'
import type { Events } from './events.ts'
import type { ThreadPool } from './thread-pool.ts'

export interface Library extends Machine {
  /** Confluent's add-on began as a copy of node-rdkafka's, and has gained methods and fields since. */
  readonly isConfluent: boolean
  readonly pool: ThreadPool
  /** The number of a client is its index plus one. */
  readonly clients: Events[]
}
