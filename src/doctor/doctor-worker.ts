/** The thread in which `diagnoseInThread` examines a simulated service. */
import { parentPort, workerData } from 'node:worker_threads'
import { RUNNING_CODE, type RunningCode, type RunningCodeListener } from '../base/running-code.ts'
import { loadConfiguredWorkloads } from '../trial/input/load-config.ts'
import { type Diagnosed, diagnosed } from './diagnose.ts'
import { examine } from './examine.ts'

export interface DoctorRequest {
  readonly configFile: string
  readonly name: string
  readonly allowRealServers: boolean | undefined
}

export type FromDoctorWorker = Diagnosed | RunningCode

const { configFile, name, allowRealServers } = workerData as DoctorRequest
const send = (message: FromDoctorWorker): void => parentPort!.postMessage(message)

Object.assign(globalThis, { reportRunningCode: () => RUNNING_CODE.publish(send satisfies RunningCodeListener) })

const workload = (await loadConfiguredWorkloads(configFile)).find(one => one.name === name)!
send(diagnosed(name, await examine(workload, { allowRealServers })))
