/** What the two halves of the runtime exchange: recorded events inwards, and calls on the real half outwards. */
import { optionalKey } from '../../../../workloads/outside.ts'
import type { Env } from '../../../sim-api/env.ts'
import type { AddressOf } from '../../../kafka/wire/addresses.ts'
import type { OutsideAnswer } from '../runtime.ts'
import type { Wire } from './contract.ts'

/** Bytes are in base64. Connections and calls are numbered within their process. */
export type ProcessEvent =
  | { readonly kind: 'open'; readonly id: number; readonly protocol: Wire['protocol']; readonly peer: string }
  | { readonly kind: 'data'; readonly id: number; readonly bytes: string }
  | { readonly kind: 'close'; readonly id: number }
  | {
      readonly kind: 'call'
      readonly id: number
      readonly method: string
      readonly url: string
      readonly headers: Readonly<Record<string, string>>
      readonly bytes: string
      /** Of the response. Absent for the schema registry and in format 1, where the simulation decides it. */
      readonly status?: number
    }
  /** Its HTTP server accepts connections. The requests of the trial have negative numbers. */
  | { readonly kind: 'listens'; readonly port: number }
  | { readonly kind: 'line'; readonly text: string }
  | { readonly kind: 'exit'; readonly reason: string }

/** An event that arrives after the end of its simulated process is dropped. */
export type RecordedEvent = ProcessEvent & { readonly incarnation: number }

/** The real process behind a simulated one. Its methods are called from events of the simulation. */
export interface RealHalf {
  readonly addressOf: AddressOf
  signal(signal: string): void
  write(id: number, bytes: Uint8Array): void
  /** The peer has ended a connection or call. */
  end(id: number): void
  respond(id: number, response: OutsideAnswer): void
  /** Sends a whole request of the trial to its HTTP server. */
  request(id: number, port: number, bytes: Uint8Array): void
}

/** Starts the real process for a simulated one. Absent in a replay. */
export const START_REAL = optionalKey<(env: Env) => RealHalf>('start-real-process')
