/**
 * Declares how a real process and its counterpart in the simulation communicate. What the real process does enters the
 * simulation as a recorded `ProcessEvent`, and the simulation acts on the real process through `RealHalf`.
 */
import type { AddressOf } from '../../../kafka/wire/addresses.ts'
import type { Credential } from '../secrets/http-credentials.ts'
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
      /** The status of the response. It is absent for the schema registry and in format 1: the simulation decides. */
      readonly status?: number
      /** The `credentials` of the recording have the tokens in its URL. Earlier releases did not list those. */
      readonly hasListedTokens?: true
    }
  /** The process's HTTP server now accepts connections. The requests of the trial to it have negative ids. */
  | { readonly kind: 'listens'; readonly port: number }
  | { readonly kind: 'line'; readonly text: string }
  | { readonly kind: 'exit'; readonly reason: string }

/** An event that arrives after the end of its simulated process is dropped. */
export type RecordedEvent = ProcessEvent & {
  readonly incarnation: number
  /** The credentials of the run that the recording holds unmasked, so that a replay can mask them. */
  readonly credentials?: readonly Credential[]
  /** Those of them that a stored recording masks. Only a recording that has never been stored has this field. */
  readonly urlTokens?: readonly string[]
}

/** The real process behind a simulated one. Its methods are called from events of the simulation. */
export interface RealHalf {
  readonly addressOf: AddressOf
  signal(signal: string): void
  write(id: number, bytes: Uint8Array): void
  /** The peer has ended a connection or call. */
  end(id: number): void
  respond(id: number, response: OutsideAnswer): void
  /** Sends a whole request of the trial to the process's HTTP server. */
  request(id: number, port: number, bytes: Uint8Array): void
}
