/** Keeps a user's check from ending the process, or the thread, in which the trials run. */

/** A check may catch the error, so the call is also recorded. */
export class ExitCall extends Error {}

let calls: ExitCall[] = []
let running = 0
let exit: NodeJS.Process['exit']

function refuse(code?: unknown): never {
  const call = new ExitCall(`process.exit(${String(code ?? '')})`)
  calls.push(call)
  throw call
}

/** Checks may overlap. @throws ExitCall if `process.exit` is called before the check has settled */
export async function withoutExit<T>(check: () => Promise<T>): Promise<T> {
  if (running++ === 0) {
    exit = process.exit
    process.exit = refuse
    calls = []
  }
  const earlier = calls.length
  try {
    const result = await check()
    if (calls.length > earlier) throw calls[earlier]
    return result
  } finally {
    if (--running === 0) process.exit = exit
  }
}
