/** Jest gives a test its own `process.env` and `console`. Trials use both while they run, as in other test runners. */
import { replaceGlobals } from '../../../workloads/user/globals/replace-globals.ts'
import { setVariables } from '../../base/runtime/set-variables.ts'
import type { Realm } from './copy-into.ts'

let running = 0
const restores: (() => void)[] = []
let original: { readonly env: NodeJS.ProcessEnv; readonly warn: Console['warn'] }

/** Jest would print the frames of this package below each warning. */
function withoutStack(warn: () => void): void {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    warn()
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

/** Calls may overlap: the original environment returns when the last has ended. */
export async function withTestEnvironment<T>(realm: Realm, run: () => Promise<T>): Promise<T> {
  if (running++ === 0) original = { env: { ...process.env }, warn: console.warn }
  try {
    // The test may have installed fake timers, which clients must not get.
    restores.push(replaceGlobals(realm))
    setVariables(realm.process.env)
    const own = realm.console
    if (own !== console) console.warn = (...given) => withoutStack(() => own.warn(...given))
    return await run()
  } finally {
    if (--running === 0) {
      for (const restore of restores.splice(0).reverse()) restore()
      setVariables(original.env)
      console.warn = original.warn
    }
  }
}
