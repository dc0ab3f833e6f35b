/**
 * The recording of all external input to a cluster that `trial serve` ran: the bytes from real clients, and the faults
 * that were injected on request. A plan with a recording replays without sockets, and gives the same digests.
 */
import * as z from 'zod/mini'
import { count, fits, type Schema, text, wholeNumber } from '../base/schema.ts'
import type { Micros, Millis } from '../base/time.ts'
import { type Fault, type FaultAction, actionSchema, faultSchema } from '../nemesis/fault.ts'

/** `at` is the virtual time since the cluster began to serve. Connections are numbered from 1. */
export type SessionInput =
  | readonly [at: Micros, what: 'open', connection: number, broker: string]
  /** The bytes are encoded in base64. */
  | readonly [at: Micros, what: 'data', connection: number, bytes: string]
  | readonly [at: Micros, what: 'close', connection: number]
  /** A request to the control port for a fault, which fires at once. */
  | readonly [at: Micros, what: 'fault', action: FaultAction]
  /** The faults that were generated for the next part of the run. Their times are relative to `at`. */
  | readonly [at: Micros, what: 'faults', faults: readonly Fault[]]
  /** Ends the active faults, on one host or on all. */
  | readonly [at: Micros, what: 'heal', host?: string]
  /** The wall clocks of all machines step forward, to the real time. */
  | readonly [at: Micros, what: 'clock', stepMs: Millis]
  /** Something that the real process of a service on this machine did. Only its workload reads `event`. */
  | readonly [at: Micros, what: 'service', host: string, event: unknown]
  /** The sessions and transactions of the dead or paused processes of this machine time out now. */
  | readonly [at: Micros, what: 'expire', host: string]
  /** Marks the end of the recording. */
  | readonly [at: Micros, what: 'end']

/**
 * Raise it when an older version would misread or refuse new recordings, and keep reading the older formats.
 * From format 2, the HTTP calls of real processes are masked and have the status of their response.
 * From format 3, a session may have `migratedAtMs`, and may end with what its reference runs have shown.
 * From format 4, it may have the responses and rows of a real PostgreSQL.
 * From format 5, its plan may have `conditions`, which change the records and responses that the processes get.
 * From format 6, an operator may add partitions or reset offsets beside the processes, and the plan may have an input
 * `variant`, whose records are fed in the order of the plan.
 * From format 7, its comparison may excuse steps that the service ignores, and the rows of entities.
 */
export const RECORDING_FORMAT = 7

export interface ServedSession {
  /** The format version of `inputs`, whether they are in the plan or in a separate file. The default is 1. */
  readonly format?: number
  /** The wall clock time at virtual time 0. Real clients do not work with a cluster whose date is far off. */
  readonly epochMs: Millis
  /**
   * The time that a service's database migrations and seed scripts see. All recordings of one `trial run` share it, so
   * that their databases begin with the same rows. It defaults to the start time of a simulated trial.
   */
  readonly migratedAtMs?: Millis
  /** The inputs in order of time. A long recording is streamed from its file. */
  readonly inputs: Iterable<SessionInput>
}

/** Reads the events of one machine's real process. */
export const recordedEvents =
  ({ inputs }: ServedSession) =>
  (host: string): readonly unknown[] =>
    [...inputs].flatMap(input => (input[1] === 'service' && input[2] === host ? [input[3]] : []))

const bytesSchema = z.string().check(z.regex(/^[A-Za-z0-9+/]*={0,2}$/))

const inputOf = (...fields: readonly Schema[]): Schema => z.tuple([count, z.string(), ...fields], z.unknown())

const INPUTS: { readonly [W in SessionInput[1]]: Schema } = {
  open: inputOf(count, text),
  data: inputOf(count, bytesSchema),
  close: inputOf(count),
  fault: inputOf(actionSchema),
  faults: inputOf(z.array(faultSchema)),
  heal: inputOf(z.optional(text)),
  clock: inputOf(wholeNumber),
  service: inputOf(
    text,
    z.custom(event => event !== undefined),
  ),
  expire: inputOf(text),
  end: inputOf(),
}

/** A union would try each alternative for each of a recording's many inputs. */
export const sessionInputSchema = z.custom<SessionInput>(
  value => Array.isArray(value) && Object.hasOwn(INPUTS, value[1]) && fits(INPUTS[value[1] as SessionInput[1]], value),
  'a time and what came from outside, as `trial serve` records it',
)
