/**
 * Makes a reference run (a trial's input without faults, for comparison) in a worker thread, while the main thread runs
 * a trial. One thread cannot do both at once, because all runs of a thread use the same databases.
 */
import type { Switches } from '../../config/switches.ts'
import { hasPglite } from '../../service/definition/own-databases.ts'
import { storesOf } from '../../service/definition/stores.ts'
import { chooseNetwork } from '../../service/hosting/process/network/choose-network.ts'
import { commandOf, type CommandService } from '../../service/hosting/workload/command-workload.ts'
import { feedsNamed } from './learned-feeds.ts'
import { type ReferenceInput, type ReferenceRun, type ReferenceSource, runReference } from './run-reference.ts'
import type { CommandWorkload } from '../../../workloads/kinds.ts'

/** A request is plain data, so that it can be sent to a thread. */
export interface ReferenceRequest extends Pick<ReferenceSource, 'seed' | 'batches' | 'baseline' | 'metadata'> {
  readonly switches: Switches
  readonly feeds: readonly string[]
  readonly migratedAtMs: number | undefined
  readonly input: ReferenceInput
}

export interface ReferenceThread {
  /** @returns undefined if the thread has failed or was stopped */
  run(request: ReferenceRequest): Promise<ReferenceRun | undefined>
  /** Ends the thread's processes. The thread makes no further run. */
  stop(): Promise<void>
}

/**
 * Whether the databases start with the same contents in every thread. Each thread prepares its own databases, and only
 * simulated migrations produce the same times and random values in all of them.
 */
export const databasesStartEqual = ({ definition, setup }: CommandService): boolean =>
  setup === undefined && storesOf(definition).length === 0 && (!definition.postgres || hasPglite(definition))

/** Sends a reference run to the thread. @returns undefined unless the run has finished its input */
export async function requestReference(
  thread: ReferenceThread,
  switches: Switches,
  { seed, batches, baseline, metadata, feeds, migratedAtMs }: ReferenceSource,
  input: ReferenceInput,
): Promise<ReferenceRun | undefined> {
  const names = feeds.map(({ name }) => name)
  const run = await thread.run({ switches, seed, batches, baseline, metadata, feeds: names, migratedAtMs, input })
  return run?.observation.isStuck === false ? run : undefined
}

/** Makes a requested run. This function is called in the worker thread. */
export async function runRequestedReference(
  workload: CommandWorkload,
  request: ReferenceRequest,
  signal: AbortSignal,
): Promise<ReferenceRun> {
  const service = commandOf(workload)
  const network = await chooseNetwork(service, request.switches, () => {})
  const source = { ...request, network, signal, feeds: feedsNamed(request.feeds, service.definition) }
  const { observation, endedMinutes } = await runReference(workload, source, request.input)
  return { observation, endedMinutes }
}
