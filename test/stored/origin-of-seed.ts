/** Reads a seed of any format, as a replay does in a folder without reports. */
import { findSource, reproductionOf } from '../../src/campaign/replay/find-target.ts'
import { type DecidingFlags, optionsOfFlags } from '../../src/replay/seed-settings.ts'
import type { Workload } from '../../workloads/contract.ts'

const ignore = (): void => {}

export async function originOfSeed(word: string, workloads: readonly Workload[], flags: DecidingFlags = {}) {
  const options = async (workload: Workload) => [optionsOfFlags(flags, workload)]
  return (await reproductionOf({ source: findSource(word, [], ignore), workloads, options }, ignore)).origin!
}
