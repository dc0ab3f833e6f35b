/**
 * Gives a test its thread back as it was. Trials change globals and prototypes of Node. A thread of the harness keeps
 * these changes, because each further one would cost it compiled code.
 */

interface Changes {
  users: number
  readonly undos: (() => void)[]
}

/** All copies of this package in a thread share it: a config may import another one than the test. */
const CHANGES = Symbol.for('kafka-trial.changes')

const currentChanges = (): Changes | undefined => Reflect.get(globalThis, CHANGES) as Changes | undefined

/** True if other code than the harness may run in this thread. */
export const isThreadBorrowed = (): boolean => currentChanges() !== undefined

/** Calls may overlap: the changes are undone when the last has ended. */
export async function inBorrowedThread<T>(run: () => Promise<T>): Promise<T> {
  const changes = currentChanges() ?? { users: 0, undos: [] }
  Reflect.defineProperty(globalThis, CHANGES, { value: changes, configurable: true })
  changes.users++
  try {
    return await run()
  } finally {
    if (--changes.users === 0) {
      Reflect.deleteProperty(globalThis, CHANGES)
      for (const undo of changes.undos.reverse()) undo()
    }
  }
}

export const onThreadReturn = (undo: () => void): void => void currentChanges()?.undos.push(undo)

/** Makes a change of one property, and undoes it when the thread is given back. A later change by the test stays. */
export function changeUntilReturn(holder: object, name: PropertyKey, change: () => unknown): void {
  const before = Reflect.getOwnPropertyDescriptor(holder, name)
  change()
  restoreOnReturn(holder, name, before)
}

/** Like `changeUntilReturn`, for the properties that a library changes while it works. */
export async function withChangesUntilReturn<T>(holder: object, names: string[], run: () => Promise<T>): Promise<T> {
  const before = names.map(name => Reflect.getOwnPropertyDescriptor(holder, name))
  try {
    return await run()
  } finally {
    names.forEach((name, at) => restoreOnReturn(holder, name, before[at]))
  }
}

function restoreOnReturn(holder: object, name: PropertyKey, before: PropertyDescriptor | undefined): void {
  const own = Reflect.getOwnPropertyDescriptor(holder, name)
  onThreadReturn(() => {
    const found = Reflect.getOwnPropertyDescriptor(holder, name)
    if (found?.value !== own?.value || found?.get !== own?.get) return
    if (before === undefined) Reflect.deleteProperty(holder, name)
    else Reflect.defineProperty(holder, name, before)
  })
}

export const setUntilReturn = (holder: object, name: PropertyKey, value: unknown): void =>
  changeUntilReturn(holder, name, () => Reflect.set(holder, name, value))
