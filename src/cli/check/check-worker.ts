/** Worker thread of `trial check`. Receives one request at its start; a shared flag requests it to stop early. */
import { parentPort, workerData } from 'node:worker_threads'
import { checkFile } from './check-file.ts'
import type { CheckRequest } from './check-request.ts'

const { request, flag } = workerData as { readonly request: CheckRequest; readonly flag: Int32Array }

const mustStop = (): boolean => Atomics.load(flag, 0) !== 0
const outcome = checkFile(request, mustStop, progress => parentPort!.postMessage(progress))
parentPort!.postMessage(outcome)
