/**
 * Runs the diagnosis of `trial doctor` for a simulated service in a worker thread. If the service never yields to the
 * event loop, the main thread ends the worker and reports where the service was looping.
 */
import { Worker } from 'node:worker_threads'
import { programFile } from '../../base/package-folder.ts'
import { TrialError } from '../../base/trial-error.ts'
import { loopText, watchThread } from '../../campaign/subjects/core/stuck-threads.ts'
import { outcomeOfJob } from '../../campaign/subjects/core/thread-job.ts'
import type { Diagnosed } from './diagnose.ts'
import type { DoctorRequest } from './doctor-worker.ts'

function ofEndlessLoop(service: string, loopsAt: string): Diagnosed {
  const reason = `it ${loopText(loopsAt)}`
  const text = 'Virtual time advances only while the service waits, so a loop must await a timer or a response.'
  const remarks = { unset: [], defaulted: [], readWhileEmpty: [], neverWritten: [], errorsOfEveryRecord: [] }
  const advice = [{ field: 'entry', text }]
  return {
    diagnosis: { service, verdict: 'unknown', reason, loopsAt, stages: [], error: [], advice, ...remarks },
    log: '',
  }
}

export async function diagnoseInThread(request: DoctorRequest): Promise<Diagnosed> {
  const worker = new Worker(programFile('src/init/doctor/doctor-worker.js'), { workerData: request }).on(
    'error',
    () => {},
  )
  const outcome = await outcomeOfJob<Diagnosed>(worker, { watch: watchThread })
  await worker.terminate()
  if (outcome.end === 'result') return outcome.result
  if (outcome.end !== 'stuck')
    throw new TrialError('config', `${request.name} ran out of memory`, 'it may keep more and more objects')
  const { loopsAt, reason } = outcome.stuck
  if (loopsAt !== undefined) return ofEndlessLoop(request.name, loopsAt)
  throw new TrialError('config', `${request.name}: ${reason}`, 'await only what the simulation provides')
}
