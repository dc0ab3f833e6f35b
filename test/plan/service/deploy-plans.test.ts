/** Tests which plans get deploys and spare machines, and what shrinking keeps of them. */
import { expect, it } from 'vitest'
import { type GenerateFlags, generateOptionsOf } from '../../../src/replay/generate-settings.ts'
import { CLUSTER_FAMILIES, definitionOf } from '../../../src/nemesis/fault.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { sparesOf } from '../../../src/plan/service/deploy-chains.ts'
import { elementsOf, keepElements } from '../../../src/plan/shrink/elements.ts'
import { packPlan, unpackPlan } from '../../../src/stored/tokens/pack-plan.ts'
import type { ServiceDefinition } from '../../../src/service/definition/definition.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { LONG } from '../../long.ts'

const entry = '../../service/programs/alarms.cjs'
function plans(count: number, flags: GenerateFlags, given: Partial<ServiceDefinition> = {}): readonly Plan[] {
  const service = defineService({ name: 'alarms', entry, feeds: [{ name: 'alarms' }], records: [2, 2], ...given })
  const options = generateOptionsOf(flags, 'alarms', true)
  return Array.from({ length: count }, (_, index) => generatePlan(`deploy-${index}`, options, service))
}
const kindsOf = (all: readonly Plan[]) =>
  [...new Set(all.flatMap(({ faults }) => faults.map(({ action }) => action.kind)))].sort()
const hasDeploy = ({ faults }: Plan): boolean =>
  faults.some(({ action }) => definitionOf(action.kind).family === 'deploy')
const sparesIn = ({ operations }: Plan) => operations.flatMap(one => (one.f === 'run' && one.isSpare ? one.client : []))

it('of the family alone have a deploy each, no kill, and the spare machines that they start', () => {
  const all = plans(15, { faults: 'deploy' })
  expect(kindsOf(all)).toEqual(['deploy', 'scale-down', 'scale-up'])
  for (const plan of all) {
    expect([hasDeploy(plan), plan.swarm[0]]).toEqual([true, 'typical cluster'])
    expect(new Set(sparesIn(plan))).toEqual(new Set(sparesOf(plan.faults)))
  }
  const plan = all.find(one => sparesIn(one).length > 0)!
  expect({ ...unpackPlan(packPlan(plan)), swarm: plan.swarm }).toEqual(plan)
  const elements = elementsOf(plan)
  const shrunk = keepElements(
    plan,
    elements,
    elements.map(({ kind }) => kind !== 'fault'),
  )!
  expect(sparesIn(shrunk)).toEqual([])
  expect(shrunk.clients.filter(({ host }) => sparesIn(plan).includes(host))).toEqual([])
})

it.each<Partial<ServiceDefinition>>([{ instances: 1 }, { sqlite: true }, { restart: 'never' }, { scales: false }])(
  'keep the number of instances with %o',
  LONG,
  given => expect(kindsOf(plans(15, { faults: 'deploy' }, given))).toEqual(['deploy']),
)

it('have deploys by default, also on exotic clusters, but not with a list of other families', LONG, () => {
  const share = plans(60, {}).filter(hasDeploy).length / 60
  expect(share).toBeGreaterThan(0.1)
  expect(share).toBeLessThan(0.4)
  expect(plans(5, { faults: 'deploy', exotic: true }).every(hasDeploy)).toBe(true)
  expect(plans(20, { faults: 'crash,network' }).some(hasDeploy)).toBe(false)
  expect(plans(12, { faults: CLUSTER_FAMILIES.join() }).some(hasDeploy)).toBe(false)
})

it('are refused for a workload that is no service', () => {
  const options = generateOptionsOf({ faults: 'deploy' }, produceConsume.name)
  expect(() => generatePlan('a', options, produceConsume)).toThrow(expect.objectContaining({ code: 'config' }))
  expect(generateOptionsOf({}, produceConsume.name).families).toEqual(CLUSTER_FAMILIES)
})
