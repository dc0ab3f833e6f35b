/**
 * Declares what a run knows about each instance of a service. An instance is one real process on one simulated machine.
 */
import type { Micros } from '../../base/time.ts'
import type { KafkaProcess } from '../../service/hosting/injection/kafka-messages.ts'

/** The current process of one simulated machine. */
export interface Instance extends KafkaProcess {
  /** The name of the program, or undefined if the definition has only one program. */
  readonly program: string | undefined
  /** When the process started, or last wrote a line or opened a connection. */
  lastActivityAt: Micros
  isRunning: boolean
  /** Whether the program defines a `ready` line that this process has not written yet. */
  awaitsReadyLine: boolean
  /** The ports at which the process must take the trial's requests, but does not listen yet. */
  readonly closedPorts: Set<number>
  /** How often a process of this machine has exited by itself. A clean exit after reading does not count. */
  readonly exitCount: number
}

/** What the process of a machine must do before it is ready, apart from reading its topics. */
export interface Readiness extends Pick<Instance, 'program'> {
  readonly ready: string | RegExp | undefined
  readonly ports: readonly number[]
  /** The machine of the instance that must have started before this one. */
  readonly startsAfter?: string | undefined
}
