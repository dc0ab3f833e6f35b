/** Worker thread of `trial check`. Receives one request at its start; a shared flag requests it to stop early. */
import { parentPort, workerData } from 'node:worker_threads'
import { TrialError } from '../../base/trial-error.ts'
import { checkFile } from './check-file.ts'
import type { CheckRequest, FromCheckWorker } from './check-request.ts'

const { request, flag } = workerData as { readonly request: CheckRequest; readonly flag: Int32Array }

function send(message: FromCheckWorker): void {
  parentPort?.postMessage(message)
}

try {
  send({
    outcome: checkFile(
      request,
      () => Atomics.load(flag, 0) !== 0,
      progress => send({ progress }),
    ),
  })
} catch (error) {
  if (error instanceof TrialError) send({ refusal: { code: error.code, message: error.message, hint: error.hint } })
  else
    send({
      crash: {
        message: error instanceof Error ? error.message : String(error),
        stack: error instanceof Error ? (error.stack ?? '') : '',
      },
    })
}
