/**
 * The histories that Anish Athalye's Porcupine is tested with: Jepsen's logs of etcd, and histories of a store of
 * strings. They and their verdicts are read from a checkout of Porcupine, or from its Go module.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Verdict } from '../../checkers/contract.ts'
import type { LinearizabilityOptions } from '../../checkers/linearizability/check-linearizability.ts'
import type { Model } from '../../checkers/linearizability/model.ts'
import { casRegister } from '../../checkers/linearizability/models/cas-register.ts'
import { withHistoryFile } from '../../src/history/history-file.ts'
import type { History, Json } from '../../src/history/operation.ts'
import type { Case } from './case.ts'
import { checkerOf } from './linearizability-cases.ts'

/** No built-in model appends to a string, so this one is written as a user would write it. */
const text: Model<string> = {
  name: 'text',
  describes: 'one string: get, put, append',
  functions: ['get', 'put', 'append'],
  init: '',
  step(state, { f, value }, output) {
    if (f === 'get') return [output === undefined || output === state, state]
    return [true, (f === 'append' ? state : '') + (value as string)]
  },
  changes: ({ f }) => f !== 'get',
  hash: state => state,
}

interface Kind extends Pick<Case, 'name' | 'checker'> {
  readonly options: LinearizabilityOptions
}

const kindOf = (name: string, options: LinearizabilityOptions): Kind => ({
  name,
  options,
  checker: deadline => checkerOf(options, deadline),
})

const ETCD = kindOf('etcd', { model: casRegister })
const KV = kindOf('kv', { model: text, independent: true })
export const PORCUPINE_CHECKERS = [ETCD, KV]

export interface PorcupineHistory {
  readonly name: string
  readonly kind: Kind
  readonly expect: Verdict
  readonly history: () => History
}

const read = (path: string): History => withHistoryFile(path, {}, reader => [...reader])

export function porcupineHistories(folder: string): PorcupineHistory[] {
  const tests = readFileSync(join(folder, 'porcupine_test.go'), 'utf8')
  const logs = [...tests.matchAll(/checkJepsen\(t, (\d+), (true|false)\)/g)].map(([, number, isValid]) => {
    const name = `etcd_${number!.padStart(3, '0')}.log`
    const history = () => read(join(folder, 'test_data/jepsen', name))
    return { name, kind: ETCD, expect: isValid === 'true' ? 'valid' : 'invalid', history } as const
  })
  const stores = readdirSync(join(folder, 'test_data/kv')).map(name => {
    // These files have the key in a field of its own.
    const history = () =>
      read(join(folder, 'test_data/kv', name)).map(one => ({ ...one, value: [one['key'] as Json, one.value] }))
    return { name, kind: KV, expect: name.endsWith('-ok.txt') ? 'valid' : 'invalid', history } as const
  })
  return [...logs, ...stores]
}
