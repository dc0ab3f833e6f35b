/** Pairs of records for one row, in one batch and in two, against a service that writes whole batches. */
import { expect, it } from 'vitest'
import { groupBy } from '../../../../src/base/group-by.ts'
import { unstatedOf } from '../../../../src/plan/conditions/unstated.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import type { ResolvedService } from '../../../../src/service/definition/resolved-service.ts'
import { partOf } from '../../../../src/service/definition/feeds/fed-records.ts'
import { loadedSamplesOf } from '../../../../src/service/definition/feeds/samples/sampled-input.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { collisionsOf, whyDropped } from '../../../../src/trial/users/input-variants.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { inVariant } from '../../../../workloads/in-variant.ts'
import { GUARD } from '../../../long.ts'
import { ofService, ofSimulated } from '../../../workloads/of-kind.ts'

const UPSERTS = 'upserts:value.shop,value.sku@1'
const COLLISIONS = 'collisions:value.shop,value.sku'
const ids = ['value.eventId', 'value.shop', 'value.sku', 'key.shop', 'key.sku']

const prices = (MISTAKE = '', more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'prices',
    entry: '../../programs/prices.cjs',
    env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}', MISTAKE },
    feeds: [{ name: 'prices', samples: { file: './prices.jsonl', ids, amounts: ['value.cents'] } }],
    entities: [{ name: 'price', steps: [1, 2].map(sample => ({ topic: 'prices', sample })) }],
    records: [8, 8],
    postgres: {
      migrations: 'CREATE TABLE prices (shop text, sku text, cents int, event text, PRIMARY KEY (shop, sku))',
    },
    ...more,
  })

const planOf = (workload: Workload, variant: string) =>
  generatePlan('1', { ...DEFAULT_GENERATE_OPTIONS, workload: 'prices', families: [], variant }, workload)

it('sends each ordered pair of a change and a deletion to one row, at once and apart', () => {
  const workload = ofService(inVariant(prices(), COLLISIONS))
  const [feed] = (workload.serviceDefinition as ResolvedService).feeds
  const records = planOf(workload, COLLISIONS).operations.flatMap(send => {
    if (send.f !== 'send') return []
    const part = (name: 'key' | 'value') => partOf(feed!, name, FIRST_ID + send.id, send.key)
    return { key: JSON.stringify(part('key')), kind: part('value') === null ? 'delete' : 'set', at: send.at }
  })
  const pairs = [...groupBy(records, one => one.key).values()].map(
    ([first, second]) => `${first!.kind} ${second!.kind} ${first!.at === second!.at ? 'at once' : 'apart'}`,
  )
  const expected = ['set set', 'set delete', 'delete set', 'delete delete']
  expect(pairs.sort()).toEqual(expected.flatMap(pair => [`${pair} at once`, `${pair} apart`]).sort())
})

it('sends a tombstone among the samples only as a later step of an entity', () => {
  const numbers = (workload: Workload) =>
    loadedSamplesOf((ofService(workload).serviceDefinition as ResolvedService).feeds[0]!)!.samples.map(
      ({ number }) => number,
    )
  expect([numbers(prices()), numbers(prices('', { entities: [] }))]).toEqual([[1, 2], [1]])
})

it('requires second changes, and other pairs only if the definition states them', () => {
  const unstated = (variant: string, more = {}) => unstatedOf(ofService(prices('', more)).facts.conditions, { variant })
  expect(unstated(UPSERTS)).toEqual([])
  expect(unstated(COLLISIONS)).toEqual([`variants: { '${COLLISIONS}': true }`])
  expect(unstated(COLLISIONS, { variants: { [COLLISIONS]: true } })).toEqual([])
})

it.each([
  ['', 'valid', 'valid'],
  ['keeps-first', 'invalid', 'invalid'],
  ['deletes-last', 'valid', 'invalid'],
])('with the mistake "%s", second changes are %s, and all pairs are %s', GUARD, async (mistake, ...verdicts) => {
  const given = ofSimulated(prices(mistake))
  expect([await collisionsOf(given, true), await collisionsOf(given, false)]).toEqual([[UPSERTS], [COLLISIONS]])
  for (const [at, variant] of [UPSERTS, COLLISIONS].entries()) {
    const workload = inVariant(given, variant)
    expect(await whyDropped(given, variant)).toBeUndefined()
    const { verdict, findings } = await runTrial(planOf(workload, variant), workload)
    expect(verdict, `${variant}: ${findings[0]?.title}`).toBe(verdicts[at])
  }
})
