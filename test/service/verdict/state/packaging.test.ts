/** Tests a service that stores each batch as a file, which is named after its first offset. */
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { type Delivery, idOf, type Model, outcomeOf, upTo, verdictOf } from '../model-service.ts'

type Lines = readonly string[]
/** Returns the body and the headers of a file. */
type Packing = (lines: Lines, ids: readonly number[]) => readonly [unknown, Record<string, string>?]

const json = (id: number, path: string): string => JSON.stringify({ id, path })
const csv = (id: number, path: string): string => `${id},${path}`
const text = (lines: Lines): string => lines.join('\n')
const listing = (ids: readonly number[]) => ({ 'x-records': [...new Set(ids)].join() })
const odd = upTo(3).map(n => 2 * n + 1)

/** A record with the fault `batch` waits for the next of its partition. A restart forgets those that wait. */
const archiver = (lineOf: (id: number, path: string) => string, pack: Packing): Model => ({
  start: world => void world.memory.splice(0),
  handle({ n, fault }, world) {
    world.memory.push(...(fault?.endsWith('twice') ? [n, n] : fault === 'skip' ? [] : [n]))
    if (fault?.startsWith('batch') && n < 4) return
    const batch = world.memory.filter(one => one % 2 === n % 2)
    world.memory.splice(0, Infinity, ...world.memory.filter(one => !batch.includes(one)))
    const lines = batch.map(one => lineOf(idOf(one), fault === 'garble' ? '' : '/docs'))
    const [body, headers = {}] = pack(lines, batch.map(idOf))
    world.call(`http://store.test/${n % 2}/${batch[0]! >> 1}.txt`, body, headers, 'PUT')
  },
})

describe.each([
  ['JSON Lines', archiver(json, lines => [text(lines)])],
  ['CSV', archiver(csv, lines => [text(['id,path', ...lines])])],
  ['gzip', archiver(json, (lines, ids) => [gzipSync(text(lines)), listing(ids)])],
  ['Brotli', archiver(csv, lines => [brotliCompressSync(text(lines)), { 'content-encoding': 'br' }])],
])('files of %s', (_, model) => {
  it.each<[string, Delivery[], string]>([
    ['group the records differently', [[0, 'batch'], [2, 'batch'], 4], 'valid'],
    ['are replaced by longer ones', [0, [0, 'batch'], 2, 4], 'valid'],
    ['have a record twice in one', [[0, 'batch'], [2, 'twice'], 4], 'handled-twice'],
    ['have only one record, but twice', [0, [2, 'twice'], 4], 'handled-twice'],
    ['have a record in two', [0, 2, [0, 'batch'], 2, 4], 'handled-twice'],
    ['lack a record', [[0, 'batch'], [2, 'skip'], 4], 'never-handled'],
    ['are replaced by shorter ones', [[0, 'batch'], 2, 4, 0], 'never-handled'],
    ['have a wrong value', [[0, 'batch'], [2, 'garble'], 4], 'wrong-state'],
  ])('that %s', async (_name, deliveries, expected) => {
    expect(await outcomeOf(model, [...deliveries, ...odd])).toBe(expected)
  })
})

describe('a record that is sent again in another batch', () => {
  const evidenceOf = async (again: string) => {
    const model: Model = {
      handle({ n, fault }, world) {
        const rows = [{ id: idOf(n), path: fault ?? '/docs' }, ...(fault ? [{ id: idOf(n + 2), path: '/docs' }] : [])]
        world.call('http://store.test/rows', { count: rows.length, rows })
      },
      sinks: { 'host store.test': {} },
    }
    return (await verdictOf(model, [0, [0, again], [2, 'drop'], 4, ...odd])).evidence
  }

  it('gets the line that accepts it if its own item is equal', async () => {
    const evidence = await evidenceOf('/docs')
    expect(evidence).toMatchObject({ accept: expect.stringContaining("allowed: ['handled-twice']") })
    expect(evidence).not.toHaveProperty('differsIn')
  })

  it.each<[string, (decision: string) => readonly [string, object]]>([
    ['body.decision', decision => ['', { decision }]],
    ['query.decision', decision => [`?decision=${decision}`, {}]],
  ])('gets none if %s differs, which depends on the input and not on the batch', async (field, callOf) => {
    const model: Model = {
      handle({ n, fault }, world) {
        const rows = [n, ...(fault ? [n + 100] : [])].map(one => ({ id: idOf(one), path: '/docs' }))
        const [query, fields] = callOf(fault === 'again' || n === 4 ? 'rejected' : 'approved')
        world.call(`http://store.test/rows${query}`, { ...fields, count: rows.length, rows })
      },
      sinks: { 'host store.test': {} },
    }
    const { evidence } = await verdictOf(model, [0, [0, 'again'], 2, 4, ...odd])
    expect(evidence).toMatchObject({ accept: '', differsIn: [field] })
  })

  it('gets none if its own item differs', async () => {
    expect(await evidenceOf('/other')).toMatchObject({ accept: '', differsIn: ['body.rows[].path'] })
  })
})

describe.each<[string, Packing, string, string]>([
  ['one line', lines => [lines.join(';')], 'valid', 'handled-twice'],
  ['a list of ids', (_, ids) => [{ ids }], 'valid', 'handled-twice'],
  [
    'a line that names its ends',
    (lines, ids) => [`${ids[0]} to ${ids.at(-1)}: ${lines.join(';')}`],
    'valid',
    'unknown',
  ],
  ['Base64', (lines, ids) => [btoa(text(lines)), listing(ids)], 'unknown', 'unknown'],
  ['an unknown format', (lines, ids) => [gzipSync(text(lines)).subarray(1), listing(ids)], 'unknown', 'unknown'],
])('a batch in %s', (_, pack, once, twice) => {
  it.each([
    ['batch', once],
    ['batch twice', twice],
  ])('with the middle record in its "%s" is %s', async (fault, expected) => {
    expect(await outcomeOf(archiver(csv, pack), [[0, 'batch'], [2, fault], 4, ...odd])).toBe(expected)
  })
})

it('finds the loss of a record whose line of several ids a shorter one has replaced', async () => {
  const model = archiver(csv, lines => [lines.join(';')])
  expect(await outcomeOf(model, [[0, 'batch'], [2, 'batch'], 4, [0, 'batch'], 2, ...odd])).toBe('never-handled')
})

it.each([
  ['batch', 'valid'],
  ['keeps its total', 'wrong-state'],
])('compares a total beside the lines of a batch: %s is %s', async (fault, expected) => {
  const model: Model = {
    handle(step, world) {
      world.memory.push(step.id)
      if (step.fault === 'batch' && step.n % 2 === 0) return
      const lines = world.memory.splice(0).map(id => csv(id, '/docs'))
      const cents = 5 * lines.length + (step.fault === 'keeps its total' ? 5 : 0)
      world.put('files', { lines: text(lines), cents })
    },
  }
  expect(await outcomeOf(model, [[0, 'batch'], [1, fault], 2, 3])).toBe(expected)
})
