/**
 * Suspends the fake timers of a test runner while trials run. The harness, the parts of Node that services use and the
 * databases all need the real timers and clocks, and nothing would advance fake ones.
 */
import timers from 'node:timers'
import timersPromises from 'node:timers/promises'
import { originalOf } from '../../../workloads/user/globals/replace-globals.ts'
import { inBorrowedThread } from '../../base/runtime/borrowed-thread.ts'

type Holder = Record<string, unknown>

/** The clock of `@sinonjs/fake-timers`, behind the fakes of vitest and Jest. It keeps the real `NAME` as `_NAME`. */
interface FakeClock extends Holder {
  /** The names that it fakes; empty after it was uninstalled. */
  readonly methods?: readonly string[]
}

const TIMERS = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate', 'clearImmediate']
const FAKEABLE: readonly (readonly [holder: object, names: readonly string[]])[] = [
  [globalThis, [...TIMERS, 'queueMicrotask', 'Date', 'performance', 'Intl']],
  // Named imports of these modules can only be made virtual while they have no fakes.
  [timers, TIMERS],
  [timersPromises, TIMERS],
  [process, ['nextTick', 'hrtime']],
]

const clockOf = (value: unknown): FakeClock | undefined => (value as { clock?: FakeClock } | undefined)?.clock

/** A setup file may have installed fakes before this module was loaded. */
function realOf(name: string, value: unknown): unknown {
  let real = clockOf(value)?.[`_${name}`] ?? value
  // `vi.setSystemTime` without fake timers installs a subclass of Date.
  if (name === 'Date') while ('UTC' in Object.getPrototypeOf(real)) real = Object.getPrototypeOf(real)
  return real
}

const REAL = FAKEABLE.flatMap(([holder, names]) =>
  names.map(name => ({ holder: holder as Holder, name, real: realOf(name, (holder as Holder)[name]) })),
)

/** @returns a function that installs the fakes again */
function suspendFakes(): () => void {
  const replaced = REAL.map(place => ({ ...place, fake: place.holder[place.name] })).filter(
    ({ real, fake }) => originalOf(real) !== originalOf(fake),
  )
  for (const { holder, name, real } of replaced) holder[name] = real
  return () => {
    // A test that has timed out may have uninstalled its fakes in the meantime.
    if (replaced.some(({ fake }) => clockOf(fake)?.methods?.length === 0)) return
    for (const { holder, name, real, fake } of replaced)
      if (originalOf(holder[name]) === originalOf(real)) holder[name] = fake
  }
}

let running = 0
const resumes: (() => void)[] = []

/** Calls may overlap: when the last has ended, the fakes return, and all else that trials have replaced. */
export async function withRealTimers<T>(run: () => Promise<T>): Promise<T> {
  running++
  resumes.push(suspendFakes())
  try {
    return await inBorrowedThread(run)
  } finally {
    if (--running === 0) for (const resume of resumes.splice(0).reverse()) resume()
  }
}
