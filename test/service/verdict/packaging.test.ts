/** Tests a service that stores each batch as a file, which is named after its first offset. */
import { describe, expect, it } from 'vitest'
import { type Delivery, idOf, type Model, outcomeOf, upTo } from './model-service.ts'

/** A record with the fault `batch` waits for the next of its partition. A restart forgets those that wait. */
const archiver = (lineOf: (id: number, path: string) => string, header: readonly string[]): Model => ({
  start: world => void world.memory.splice(0),
  handle({ n, fault }, world) {
    world.memory.push(...(fault === 'twice' ? [n, n] : fault === 'skip' ? [] : [n]))
    if (fault === 'batch' && n < 4) return
    const batch = world.memory.filter(one => one % 2 === n % 2)
    world.memory.splice(0, Infinity, ...world.memory.filter(one => !batch.includes(one)))
    const lines = batch.map(one => lineOf(idOf(one), fault === 'garble' ? '' : '/docs'))
    world.call(`http://store.test/${n % 2}/${batch[0]! >> 1}.txt`, [...header, ...lines].join('\n'), {}, 'PUT')
  },
})

describe.each([
  ['JSON Lines', archiver((id, path) => JSON.stringify({ id, path }), [])],
  ['CSV', archiver((id, path) => `${id},${path}`, ['id,path'])],
])('files of %s', (_, model) => {
  const odd = upTo(3).map(n => 2 * n + 1)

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
