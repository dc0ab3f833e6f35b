/**
 * The histories that Anish Athalye's Porcupine is tested with: Jepsen's logs of etcd, and histories of a store of
 * strings. They and their verdicts are read from a checkout of Porcupine, or from its Go module.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Verdict } from '../../checkers/contract.ts'
import { withHistoryFile } from '../../src/history/history-file.ts'
import type { History, Json } from '../../src/history/operation.ts'
import type { HistoryKind } from './history-kinds.ts'

export interface NamedHistory {
  readonly name: string
  readonly kind: HistoryKind
  readonly expect: Verdict | undefined
  readonly history: () => History
}

export const readHistory = (path: string): History => withHistoryFile(path, {}, reader => [...reader])

export function porcupineHistories(folder: string): (NamedHistory & { readonly expect: Verdict })[] {
  const tests = readFileSync(join(folder, 'porcupine_test.go'), 'utf8')
  const logs = [...tests.matchAll(/checkJepsen\(t, (\d+), (true|false)\)/g)].map(([, number, isValid]) => {
    const name = `etcd_${number!.padStart(3, '0')}.log`
    const history = () => readHistory(join(folder, 'test_data/jepsen', name))
    return { name, kind: 'cas', expect: isValid === 'true' ? 'valid' : 'invalid', history } as const
  })
  const stores = readdirSync(join(folder, 'test_data/kv')).map(name => {
    // These files have the key in a field of its own.
    const history = () =>
      readHistory(join(folder, 'test_data/kv', name)).map(one => ({ ...one, value: [one['key'] as Json, one.value] }))
    return { name, kind: 'text', expect: name.endsWith('-ok.txt') ? 'valid' : 'invalid', history } as const
  })
  return [...logs, ...stores]
}
