/** The input of the variant `sequences`, and what a `check` or an arbitrary switches off. No service runs here. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { EPOCH_MS } from '../../../../src/base/time.ts'
import { givesOnlyRisks } from '../../../../src/plan/conditions/unstated.ts'
import type { ServiceDefinition, ServiceOptions } from '../../../../src/service/definition/definition.ts'
import { recordOfSample } from '../../../../src/service/definition/input/sample-steps.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { ofService, ofSimulated } from '../../../workloads/of-kind.ts'

const entitiesOf = (...samples: number[]) => [
  { name: 'product', steps: samples.map(sample => ({ topic: 'products', sample })) },
]

const mirror = (more: Partial<ServiceOptions>) =>
  defineService({
    name: 'mirror',
    entry: '../../programs/retrier.cjs',
    feeds: [{ name: 'products', samples: { file: './products.jsonl', ids: ['value.event', 'value.sku'] } }],
    ...more,
  })

it('creates a deleted product again, by a new event with another title', () => {
  const { facts, serviceDefinition } = ofSimulated(
    mirror({ entities: entitiesOf(1, 2), variants: true }),
  ).variants!.workload('sequences')!
  const values = facts!.input
    .entity(2, 0, 0)
    .map(step => recordOfSample(serviceDefinition as ServiceDefinition, step).value as Record<string, string>)
  const distinct = (field: string) => new Set(values.flatMap(value => value[field] ?? [])).size
  expect(values.map(({ op }) => op)).toEqual(['upsert', 'delete', 'upsert'])
  expect(['sku', 'event', 'title'].map(distinct)).toEqual([1, 3, 2])
  expect(givesOnlyRisks(facts!.conditions, 'sequences')).toBe(true)
})

it.each([{ entities: entitiesOf(3, 4) }, { entities: entitiesOf(1, 2), variants: { sequences: false } }])(
  'invents no sequences for growing versions, or against the definition (%#)',
  more => expect(ofSimulated(mirror(more)).variants!.workload('sequences')).toBeUndefined(),
)

const check = () => true

it.each<[Partial<ServiceOptions>, readonly string[]]>([
  [{ check }, []],
  [{ check, defaultCheck: false }, ['the search for lost and repeated results, and varied input']],
  [{ feeds: [{ name: 'a', vary: true, value: id => fc.constant({ id }) }] }, ['varied input for a']],
  [{ check, feeds: [{ name: 'a', value: id => ({ id, at: EPOCH_MS }) }] }, ['old dates within the records of a']],
  [{ check, conditions: { recordAge: false }, feeds: [{ name: 'a', value: id => ({ id, at: EPOCH_MS }) }] }, []],
])('names what a definition switches off (%#)', (more, names) => {
  expect(ofService(mirror(more)).facts.switchedOff!().map(({ name }) => name)).toEqual(names)
})

it('looks for dates in a value that depends on the key of its feed', () => {
  const value = (id: number, key: string | null) => ({ id, shop: JSON.parse(key!).shop, at: EPOCH_MS })
  const feeds = [{ name: 'products', key: (id: number) => ({ shop: id % 2 }), value }]
  expect(ofService(mirror({ feeds, check: () => true })).facts.switchedOff!()).toHaveLength(1)
})
