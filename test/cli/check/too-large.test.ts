/** Tests that a history that cannot fit into memory is refused before it is read, and that others are not. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { tooLarge } from '../../../src/cli/check/refuse-too-large.ts'
import { estimateSize } from '../../../src/history/estimate-size.ts'

const GIGABYTE = 1e9
let folder: string

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'too-large-'))
})
afterAll(() => rmSync(folder, { recursive: true }))

describe('the estimated number of events', () => {
  const event = (at: number, value: string): string =>
    `{"index":${at},"process":${at % 5},"type":"ok","f":"read","value":${value}}\n`

  it('is close, also where a few long results take most of the file', () => {
    const long = `[${Array.from({ length: 100_000 }, (_, n) => n).join(',')}]`
    for (const [name, value] of [
      ['short', () => '1'],
      ['mixed', (at: number) => (at % 1_000 === 999 ? long : '1')],
    ] as const) {
      const path = join(folder, name)
      writeFileSync(path, Array.from({ length: 20_000 }, (_, at) => event(at, value(at))).join(''))
      const { events } = estimateSize(path, 0)!
      expect(events).toBeGreaterThan(10_000)
      expect(events).toBeLessThan(40_000)
    }
  })

  it('is unknown for small files and for standard input', () => {
    const path = join(folder, 'small')
    writeFileSync(path, event(0, '1'))
    expect(estimateSize(path)).toBeUndefined()
    expect(estimateSize('-')).toBeUndefined()
  })
})

describe('a history', () => {
  /** Events of 80 bytes. */
  const ofGigabytes = (bytes: number) => ({ bytes: bytes * GIGABYTE, events: (bytes * GIGABYTE) / 80 })

  it('of 2 GB fits into 8 GB of memory, whatever the checker', () => {
    for (const isHeld of [true, false]) expect(tooLarge('a', ofGigabytes(2), isHeld, 8 * GIGABYTE)).toBeUndefined()
  })

  it('that cannot fit is refused with its size and a command that helps', () => {
    const error = tooLarge('my history.jsonl', ofGigabytes(100), true, 8 * GIGABYTE)!
    expect(error.code).toBe('input')
    expect(error.message).toMatch(
      /'my history.jsonl' is too large .* 1250 million events in 100.0 GB .* and 7.2 GB can be used/,
    )
    expect(error.hint).toMatch(/head -n \d+0000 'my history.jsonl' \| trial check -/)
  })
})
