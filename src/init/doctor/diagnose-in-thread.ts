/**
 * Runs the diagnosis of `trial doctor` for a simulated service in a worker thread. If the service never yields to the
 * event loop, the main thread ends the worker and reports where the service was looping.
 */
import { Worker } from 'node:worker_threads'
import { programFile } from '../../base/package-folder.ts'
import { TrialError } from '../../base/trial-error.ts'
import { workerResult } from '../../base/worker-result.ts'
import { loopText, watchForLoop } from '../../campaign/subjects/core/endless-loops.ts'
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
  const looping = new AbortController()
  const stopWatching = watchForLoop(worker.threadId, place => looping.abort(place))
  try {
    const diagnosed = await workerResult<Diagnosed>(worker, looping.signal)
    if (diagnosed === undefined) throw new TrialError('internal', "the service's thread ended without a result")
    return diagnosed
  } catch (error) {
    if (looping.signal.aborted) return ofEndlessLoop(request.name, looping.signal.reason)
    throw error
  } finally {
    stopWatching()
    await worker.terminate()
  }
}
