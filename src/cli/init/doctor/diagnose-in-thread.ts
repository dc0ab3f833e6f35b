/**
 * Runs the diagnosis of `trial doctor` for a simulated service in a worker thread. If the service never yields to the
 * event loop, the main thread ends the worker and reports where the service was looping.
 */
import { SHARE_ENV, Worker } from 'node:worker_threads'
import { programFile } from '../../../base/package-folder.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { loopText, watchForLoop } from '../../../campaign/subjects/core/endless-loops.ts'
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
  // With a copy of the environment, the thread could not change its time zone, as trials of services do.
  const worker = new Worker(programFile('src/cli/init/doctor/doctor-worker.js'), {
    env: SHARE_ENV,
    workerData: request,
  })
  let stopWatching: (() => void) | undefined
  try {
    return await new Promise((resolve, reject) => {
      stopWatching = watchForLoop(worker.threadId, place => resolve(ofEndlessLoop(request.name, place)))
      worker.on('message', resolve)
      // An error loses its class on the way from another thread.
      worker.on('error', (error: TrialError) =>
        reject(error.name === 'TrialError' ? new TrialError(error.code, error.message, error.hint) : error),
      )
      worker.on('exit', code => reject(new TrialError('internal', `the service's thread ended with exit code ${code}`)))
    })
  } finally {
    stopWatching?.()
    await worker.terminate()
  }
}
