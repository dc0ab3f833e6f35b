/**
 * Observations that the simulator (`src/simulator/kernel`) and the nemesis publish, not the simulated code of brokers,
 * controllers and clients. `wiped`: all disks of the machine were replaced before this start. `halt`: the process ended
 * itself, because of an error. `machine-crash-loss`: a file or directory lost unsynced bytes or operations in a machine
 * crash.
 */

export type SimulationObservation =
  | { readonly kind: 'process-started'; readonly wiped: boolean }
  | {
      readonly kind: 'process-stopped'
      readonly how: 'crash' | 'machine-crash' | 'halt' | 'shutdown'
      readonly reason: string
    }
  | {
      readonly kind: 'machine-crash-loss'
      readonly path: string
      readonly bytesDropped: number
      readonly operationsDropped: number
    }
  | {
      readonly kind: 'fault'
      /** Absent if the fault names none. */
      readonly hosts?: readonly string[]
      readonly phase: 'start' | 'stop'
      readonly id: number
      readonly fault: string
      readonly text: string
      readonly hitsOnlyClients?: true
    }
  /** A fault holds a task at this pause point. */
  | { readonly kind: 'thread-stalled'; readonly point: string }
  | { readonly kind: 'request-sent'; readonly apiKey: number; readonly to: string; readonly correlationId: number }
  /** The server `by` has responded to a bad request of this stray client without an error. */
  | {
      readonly kind: 'bad-request-accepted'
      readonly api: string
      readonly flaw: string
      readonly by: string
      readonly sentAt: number
    }
  /** A fault holds up a message that this node has just sent. */
  | { readonly kind: 'message-held'; readonly apiKey: number; readonly isResponse: boolean; readonly to: string }
  /** This node's process gets a message that a fault has held up, `heldUs` after it was sent. */
  | {
      readonly kind: 'held-message-delivered'
      readonly apiKey: number
      readonly isResponse: boolean
      readonly from: string
      readonly heldUs: number
    }
