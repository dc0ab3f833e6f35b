/**
 * What `require` returns for the entries of the package (see the folder `cjs`). In Node it is the ES module itself. In
 * Jest the package runs outside the test's realm, so checks and results get objects of the test's realm, and trials get
 * the test's environment variables.
 */
import * as library from '../../index.ts'
import * as testEntry from '../vitest/index.ts'
import { replayTokenIn } from '../vitest/replay-token.ts'
import { runTrialsIn } from '../vitest/run-trials.ts'
import { copyInto, type Realm } from './copy-into.ts'
import { withTestEnvironment } from './test-environment.ts'

export function libraryFor(realm: Realm): typeof library {
  if (realm === globalThis) return library
  const withCopies = <D extends Pick<library.ServiceOptions, 'check'>>(definition: D): D => {
    const check = definition?.check
    if (typeof check !== 'function') return definition
    return { ...definition, check: (trial: library.JudgedTrial) => check.call(definition, copyInto(realm, trial)) }
  }
  const checkerWithCopies = <C>(checker: C): C => {
    const { name, concerns, check } = Object(checker) as Partial<library.HistoryChecker>
    if (typeof check !== 'function') return checker
    const withCopy: typeof check = (history, context) => check.call(checker, copyInto(realm, history), context)
    return { ...checker, name, concerns: concerns?.bind(checker), check: withCopy }
  }
  return {
    ...library,
    checkHistory: (history, options) => copyInto(realm, library.checkHistory(history, options)),
    defineService: options => library.defineService(withCopies(options)),
    defineWorkload: definition =>
      library.defineWorkload({
        ...withCopies(definition),
        ...(Array.isArray(definition?.checkers) && { checkers: definition.checkers.map(checkerWithCopies) }),
      }),
  }
}

export function testEntryFor(realm: Realm): typeof testEntry {
  if (realm === globalThis) return testEntry
  const forTest = async <T>(run: () => Promise<T>): Promise<T> => copyInto(realm, await withTestEnvironment(realm, run))
  return {
    runTrials: options => forTest(() => runTrialsIn(realm, options)),
    replayToken: (token, options) => forTest(() => replayTokenIn(realm, token, options)),
  }
}
