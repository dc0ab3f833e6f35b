/** This is the worker thread that `diagnoseInThread` starts. It examines one simulated service and posts the result. */
import '../../../register.ts'
import { parentPort, workerData } from 'node:worker_threads'
import { RUNNING_CODE, type RunningCode, type RunningCodeListener } from '../../../base/running-code.ts'
import { loadConfiguredWorkloads } from '../../../trial/input/load-config.ts'
import { type Diagnosed, diagnosed } from './diagnose.ts'
import { examine } from './examine.ts'
import type { Switches } from '../../../config/switches.ts'
import type { MetadataMode } from '../../../config/cluster.ts'

export interface DoctorRequest {
  readonly configFile: string
  readonly name: string
  readonly switches: Switches
  readonly metadata?: MetadataMode | undefined
}

export type FromDoctorWorker = Diagnosed | RunningCode

const { configFile, name, ...options } = workerData as DoctorRequest
const send = (message: FromDoctorWorker): void => parentPort!.postMessage(message)

Object.assign(globalThis, { reportRunningCode: () => RUNNING_CODE.publish(send satisfies RunningCodeListener) })

const workload = (await loadConfiguredWorkloads(configFile)).find(one => one.name === name)!
send(diagnosed(name, await examine(workload, options)))
