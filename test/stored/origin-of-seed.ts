/** Reads a seed of any format, as a replay does in a folder without reports. */
import { findSource, reproductionOf } from '../../src/campaign/replay/find-target.ts'
import type { Workload } from '../../workloads/contract.ts'

const ignore = (): void => {}

export const originOfSeed = async (word: string, workloads: readonly Workload[]) =>
  (await reproductionOf({ source: findSource(word, [], ignore), workloads }, ignore)).origin!
