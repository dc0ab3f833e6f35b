/**
 * Runs the diagnosis of `trial doctor` for a simulated service in a worker thread. If the service never yields to the
 * event loop, the main thread ends the worker and reports where the service was looping.
 */
import { Session } from 'node:inspector'
import { relative } from 'node:path'
import { SHARE_ENV, Worker } from 'node:worker_threads'
import { programFile } from '../../../base/package-folder.ts'
import type { RunningCode } from '../../../base/running-code.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { Diagnosed } from './diagnose.ts'
import type { DoctorRequest, FromDoctorWorker } from './doctor-worker.ts'

/** This is processor time, so that neither a busy machine nor a wait for a server looks like a loop. */
const MAX_BUSY_SECONDS = 15
const ASK_EVERY_MS = 500

/**
 * Asks the worker periodically which code it is running. A busy thread reads no messages, so this uses the inspector.
 * @returns a function that stops asking
 */
function askForRunningCode(): () => void {
  const session = new Session()
  const threads = new Set<string>()
  const params = { expression: 'globalThis.reportRunningCode?.()' }
  const message = JSON.stringify({ id: 1, method: 'Runtime.evaluate', params })
  session.connect()
  session.on('NodeWorker.attachedToWorker', event => threads.add(event.params.sessionId))
  session.post('NodeWorker.enable', { waitForDebuggerOnStart: false })
  const timer = setInterval(() => {
    for (const sessionId of threads) session.post('NodeWorker.sendMessageToWorker', { sessionId, message })
  }, ASK_EVERY_MS)
  return () => {
    clearInterval(timer)
    session.disconnect()
  }
}

function ofEndlessLoop(service: string, { line }: RunningCode): Diagnosed {
  const loopsAt = line === undefined ? 'a library' : `${relative('.', line.path)}:${line.line}`
  const after = `After ${MAX_BUSY_SECONDS} processor seconds`
  const reason = `it does not yield to the event loop. ${after}, it was still in ${loopsAt}`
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
  const stopAsking = askForRunningCode()
  let [last, since]: [RunningCode | undefined, NodeJS.CpuUsage] = [undefined, process.cpuUsage()]
  try {
    return await new Promise((resolve, reject) => {
      worker.on('message', (message: FromDoctorWorker) => {
        if ('diagnosis' in message) return resolve(message)
        if (message.progress !== last?.progress) [last, since] = [message, process.cpuUsage()]
        if (message.line !== undefined) last = message
        const { user, system } = process.cpuUsage(since)
        if (user + system >= MAX_BUSY_SECONDS * 1e6) resolve(ofEndlessLoop(request.name, last))
      })
      // An error loses its class on the way from another thread.
      worker.on('error', (error: TrialError) =>
        reject(error.name === 'TrialError' ? new TrialError(error.code, error.message, error.hint) : error),
      )
      worker.on('exit', code => reject(new TrialError('internal', `the service's thread ended with exit code ${code}`)))
    })
  } finally {
    stopAsking()
    await worker.terminate()
  }
}
