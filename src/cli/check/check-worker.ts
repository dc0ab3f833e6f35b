/** Worker thread of `trial check`. Receives one request at its start; a shared flag requests it to stop early. */
import { parentPort, workerData } from 'node:worker_threads'
import { flushOutput } from '../../base/files/descriptors.ts'
import { checkFile } from './check-file.ts'
import type { CheckOutcome, CheckRequest } from './check-request.ts'

const { request, flag } = workerData as { readonly request: CheckRequest; readonly flag: Int32Array }

const mustStop = (): boolean => Atomics.load(flag, 0) !== 0
const check = (what: CheckRequest): CheckOutcome =>
  checkFile(what, mustStop, progress => parentPort!.postMessage(progress))

async function checkWithModel(file: string): Promise<CheckOutcome> {
  // Loaded here, because most checks need no user's code.
  const { withModel, notesOnModel } = await import('./load-model.ts')
  try {
    return await withModel(file, usersModel => {
      const outcome = check({ ...request, usersModel })
      return { ...outcome, notes: [...(outcome.notes ?? []), ...notesOnModel(usersModel, outcome)] }
    })
  } finally {
    // The thread is terminated after its result, which would drop what the model has printed.
    await flushOutput()
  }
}

parentPort!.postMessage(request.modelFile === undefined ? check(request) : await checkWithModel(request.modelFile))
