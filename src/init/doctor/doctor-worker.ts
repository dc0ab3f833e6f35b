/** This is the worker thread that `diagnoseInThread` starts. It examines one simulated service and posts the result. */
import '../../register.ts'
import { parentPort, workerData } from 'node:worker_threads'
import { allowSamples } from '../../campaign/subjects/core/stuck-threads.ts'
import { loadConfiguredWorkloads } from '../../trial/input/load-config.ts'
import { diagnosed, diagnosedWithProposals } from './diagnose.ts'
import { examine } from './examine.ts'
import type { Switches } from '../../config/switches.ts'
import type { MetadataMode } from '../../config/cluster.ts'
import { isService } from '../../config/workload-kind.ts'

export interface DoctorRequest {
  readonly configFile: string
  readonly name: string
  readonly switches: Switches
  /** Also looks for the lines that the definition lacks, which takes further runs. */
  readonly proposes?: boolean
  readonly metadata?: MetadataMode | undefined
}

const { configFile, name, proposes, ...options } = workerData as DoctorRequest
allowSamples()

const workload = (await loadConfiguredWorkloads(configFile)).filter(isService).find(one => one.name === name)!
parentPort!.postMessage(
  proposes === true
    ? await diagnosedWithProposals(workload, options)
    : diagnosed(name, await examine(workload, options)),
)
